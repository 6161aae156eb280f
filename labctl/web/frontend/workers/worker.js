// The tab's Python, in a worker of its own. The first message starts it; each later one
// is a request for labctl/site/tab.py. Nothing is fetched from here.

const IMPORT_LAB = `
import sys
sys.path[0] = "/app"  # not the folder with the reader's files
from labctl.cli.browser import preload, start
preload()`;

const GZIP_FIRST_BYTE = 0x1f;
const FOLDER_MODE = 0o40777;
const FILE_MODE = 0o100666;

/** @param {ArrayBuffer} bundle Gzipped as it is downloaded, or plain as the page keeps it. */
async function decompress(bundle) {
  if (new Uint8Array(bundle)[0] !== GZIP_FIRST_BYTE) return bundle;
  const stream = new Response(bundle).body?.pipeThrough(new DecompressionStream("gzip"));
  return new Response(stream).arrayBuffer();
}

/**
 * @param {ArrayBuffer} bundle As labctl/site/build.py packs it.
 * @returns {Map<string, Uint8Array<ArrayBuffer>>}
 */
function unpack(bundle) {
  const bytes = new Uint8Array(bundle);
  let offset = bytes.indexOf(10) + 1;
  /** @type {[string, number][]} */
  const index = JSON.parse(new TextDecoder().decode(bytes.subarray(0, offset)));
  return new Map(index.map(([name, size]) => [name, bytes.subarray(offset, (offset += size))]));
}

/**
 * @param {Map<string, Uint8Array<ArrayBuffer>>} files
 * @param {ArrayBuffer | undefined} snapshot
 */
async function loadInterpreter(files, snapshot) {
  /** @param {string} name */
  const runtime = (name) => files.get(`runtime/${name}`);
  /** @param {string} name */
  const module = (name) => {
    // WebKit refuses a blob: module in a data: worker. sourceURL keeps stack traces short.
    const source = `${new TextDecoder().decode(runtime(name))}\n//# sourceURL=${name}`;
    return import(`data:text/javascript,${encodeURIComponent(source)}`);
  };
  self.fetch = async (url) => new Response(runtime(String(url).split("/").pop() ?? ""), { headers: { "Content-Type": "application/wasm" } });
  const [{ loadPyodide }, engine] = await Promise.all([module("pyodide.mjs"), module("pyodide.asm.mjs")]);
  const python = await loadPyodide({
    indexURL: "file:///runtime/",
    createPyodideModule: async (/** @type {object} */ settings) => {
      const instance = await engine.default(settings);
      if (snapshot) instance._malloc(snapshot.byteLength); // grows the memory, which the snapshot then overwrites
      return instance;
    },
    env: { HOME: "/lab", USER: "student", PYTHONHASHSEED: "0", LABCTL_EXERCISES: "/app/exercises" },
    // Pyodide calls these two experimental; its version is pinned.
    _makeSnapshot: !snapshot,
    _loadSnapshot: snapshot,
  });
  writeFiles(python.FS.mkdir("/app"), files);
  return python;
}

/**
 * Create the files as nodes of Emscripten's memory file system. Its `writeFile` resolves
 * and checks every path several times, which for 2,000 files delays each start.
 * @param {any} root
 * @param {Map<string, Uint8Array<ArrayBuffer>>} files
 */
function writeFiles(root, files) {
  for (const [path, content] of files) {
    if (path.startsWith("runtime/")) continue;
    const names = path.split("/");
    const fileName = names.pop();
    let folder = root;
    for (const name of names) folder = folder.contents[name] ?? folder.node_ops.mknod(folder, name, FOLDER_MODE, 0);
    const node = folder.node_ops.mknod(folder, fileName, FILE_MODE, 0);
    node.stream_ops.write({ node }, content, 0, content.length, 0);
  }
}

/**
 * Start Python from a snapshot of its memory; without one, import the lab and send the page
 * a snapshot and the decompressed bundle, for the next start.
 * @param {[ArrayBuffer, ArrayBuffer?]} message
 */
async function start([received, snapshot]) {
  const bundle = await decompress(received);
  const python = await loadInterpreter(unpack(bundle), snapshot);
  if (snapshot) {
    /** @type {any[]} Pyodide would keep these alive. */
    const buffers = [bundle, snapshot];
    for (const buffer of buffers) buffer.transfer?.(0);
  } else {
    python.runPython(IMPORT_LAB);
    const { buffer } = python.makeMemorySnapshot();
    postMessage({ snapshot: buffer, bundle }, { transfer: [buffer, bundle] });
  }
  return python.runPython("start()");
}

/** @type {Promise<any> | undefined} */
let started;
self.onmessage = async ({ data }) => {
  if (!started) return void (started = start(data));
  try {
    // As bytes: Pyodide converts a string letter by letter, and a saved lab has millions.
    const bytes = (await started)(data.target, data.body);
    const answer = bytes.toJs();
    bytes.destroy();
    postMessage({ answer }, { transfer: [answer.buffer] });
  } catch (error) {
    postMessage({ error: String(/** @type {Error} */ (error).message ?? error) });
  }
};
