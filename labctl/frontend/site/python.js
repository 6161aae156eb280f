// Python in a worker. labctl/browser/tab.py answers the requests, in order.
import { blobOf, decompress } from "../core/bytes.js";
import { byId } from "../core/dom.js";
import { language } from "../core/i18n.js";

export class Python {
  /** @type {Worker | null} */
  #worker = null;
  /** @type {Blob | null} */
  #bundle = null;
  /** @type {{resolve: (value: any) => void, reject: (error: Error) => void}[]} */
  #pending = [];
  /** @type {(share: number) => unknown} Called during a long request, with a number from 0 to 1. */
  onProgress = () => {};

  /**
   * @param {string} bundleName Empty if the bundle is at the end of the page.
   * @param {string} workerSource
   */
  constructor(bundleName, workerSource) {
    this.bundleName = bundleName;
    this.workerSource = workerSource;
  }

  get running() {
    return this.#worker !== null;
  }

  async start() {
    this.#bundle ??= await this.#fetchBundle();
    // A page that was opened as a file may start a module only from a data: address.
    const worker = new Worker(`data:text/javascript,${encodeURIComponent(this.workerSource)}`, { type: "module" });
    worker.onerror = (event) => this.stop(event.message);
    worker.onmessage = ({ data }) => {
      if (typeof data === "number") this.onProgress(data);
      else if (data.error) this.stop(data.error); // the interpreter may be beyond repair
      else this.#pending.shift()?.resolve(JSON.parse(new TextDecoder().decode(data.answer)));
    };
    const files = await decompress(this.#bundle, "gzip").arrayBuffer();
    worker.postMessage(files, [files]);
    this.#worker = worker;
  }

  /** @param {string} reason */
  stop(reason) {
    this.#worker?.terminate();
    this.#worker = null;
    for (const { reject } of this.#pending.splice(0)) reject(new Error(reason));
  }

  /**
   * @param {string} target The name of a handler, with an optional query.
   * @param {object} body
   * @returns {Promise<any>}
   */
  request(target, body = {}) {
    return new Promise((resolve, reject) => {
      if (!this.#worker) throw new Error("Python is not running");
      this.#worker.postMessage({ target, body: JSON.stringify({ ...body, lang: language() }) });
      this.#pending.push({ resolve, reject });
    });
  }

  /** Browsers allow this over https and on localhost. The bundle is not downloaded twice. */
  async keepOffline() {
    const name = this.bundleName;
    if (!name || !this.#bundle || !navigator.serviceWorker) return;
    const cache = await caches.open(`quorumlab ${new URL(".", location.href)} ${name}`);
    if (!(await cache.match(name))) await cache.put(name, new Response(this.#bundle));
    await navigator.serviceWorker.register("offline.js");
  }

  async #fetchBundle() {
    if (this.bundleName) {
      const response = await fetch(this.bundleName);
      if (!response.ok) throw new Error(`${this.bundleName}: ${response.status}`);
      return response.blob();
    }
    if (document.readyState === "loading") {
      await new Promise((resolve) => document.addEventListener("DOMContentLoaded", resolve));
    }
    return blobOf(byId("bundle").textContent ?? "");
  }
}
