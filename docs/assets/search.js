// Adjusts the messages that Material for MkDocs sends to its search worker.

const SETUP = 0;
const QUERY = 2;

/** Keep the pages in the reader's language. */
function inThisLanguage(index) {
  const chinese = document.documentElement.lang === "zh";
  const docs = index.docs.filter((doc) => doc.location.includes(".zh.html") === chinese);
  return { ...index, docs };
}

function repaired(query) {
  // A dash means "without", so search for --base-port as +base +port: both words.
  const withoutDashes = query.replace(/(?<!\S)--[\w-]*/g, (option) =>
    option.split("-").filter(Boolean).map((word) => `+${word}`).join(" "),
  );
  // The worker ignores the last character when it splits Chinese into words.
  return withoutDashes.replace(/\p{sc=Han}+/gu, "$&〇");
}

const postMessage = Worker.prototype.postMessage;
Worker.prototype.postMessage = function (message) {
  if (message.type === SETUP) message = { ...message, data: inThisLanguage(message.data) };
  if (message.type === QUERY) message = { ...message, data: repaired(message.data) };
  postMessage.call(this, message);
};
