// Writes a command's arguments as a line that every shell reads alike.

/**
 * The same rule as labctl/base/i18n/quoting.py.
 * @param {string} argument
 */
function quote(argument) {
  if (/^[\w.,:=/+-]+$/.test(argument)) return argument;
  if (/["$`!\\]/.test(argument)) return `'${argument.replaceAll("'", `'"'"'`)}'`;
  return `"${argument}"`;
}

/** @param {string[]} args */
export const commandLine = (args) => `labctl ${args.map(quote).join(" ")}`;
