// Python in a worker. labctl/site/tab.py answers the requests, in order.
import { blobOf } from "../core/bytes.js";
import { byId, el, painted } from "../core/dom.js";
import { language } from "../core/i18n.js";

const SNAPSHOT = "memory"; // its name in the cache
const SIZE_HEADER = "X-Size"; // on the entries that this page writes

/** @param {Blob} blob */
const withSize = (blob) => new Response(blob, { headers: { [SIZE_HEADER]: String(blob.size) } });

export class Python {
  /** @type {Worker | null} */
  #worker = null;
  /** @type {Blob | null} */
  #bundle = null;
  /** @type {Blob | undefined} Python's memory with the lab imported, which halves the next start. */
  #snapshot;
  /** Whether it was started from a snapshot. */
  restored = false;
  /** @type {{resolve: (value: any) => void, reject: (error: Error) => void}[]} */
  #pending = [];
  /** @type {(share: number) => unknown} Called during a long request, with a number from 0 to 1. */
  onProgress = () => {};
  /** It has a value only during the download. */
  download = el("progress", { "data-label": "ex.loading" });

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
    const [bundle, snapshot] = await Promise.all([
      this.#bundle ?? this.#loadBundle(),
      this.#snapshot ?? this.#cached(SNAPSHOT),
    ]);
    if (!snapshot) await painted(); // a first start takes long, and the picture comes first
    this.#bundle = bundle;
    this.#snapshot = snapshot;
    this.restored = Boolean(snapshot);
    // A page that was opened as a file may start a module only from a data: address.
    const worker = new Worker(`data:text/javascript,${encodeURIComponent(this.workerSource)}`, { type: "module" });
    worker.onerror = (event) => this.#fail(event.message);
    worker.onmessage = ({ data }) => {
      if (typeof data === "number") this.onProgress(data);
      else if (data.error) this.#fail(data.error);
      else if (data.snapshot) this.#keepForNextStart(data);
      else this.#pending.shift()?.resolve(JSON.parse(new TextDecoder().decode(data.answer)));
    };
    const buffers = await Promise.all([bundle, snapshot].filter((blob) => blob !== undefined).map((blob) => blob.arrayBuffer()));
    worker.postMessage(buffers, buffers); // in WebKit, this worker could not read a Blob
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
    const cache = await this.#cache();
    if (!(await cache.match(name))) await cache.put(name, withSize(this.#bundle));
    await navigator.serviceWorker.register("offline.js");
    if (this.#snapshot && !(await cache.match(SNAPSHOT))) await cache.put(SNAPSHOT, withSize(this.#snapshot));
  }

  /** @param {{snapshot: ArrayBuffer, bundle: ArrayBuffer}} buffers */
  #keepForNextStart({ snapshot, bundle }) {
    this.#snapshot = new Blob([snapshot]);
    this.#bundle = new Blob([bundle]);
  }

  /**
   * The interpreter may be beyond repair, and so may the snapshot that it started from.
   * @param {string} reason
   */
  #fail(reason) {
    this.#snapshot = undefined;
    this.#cache().then((cache) => cache.delete(SNAPSHOT)).catch(console.info);
    this.stop(reason);
  }

  /** Each bundle has a cache of its own. Rejects where the browser offers none. */
  async #cache() {
    return caches.open(`quorumlab ${new URL(".", location.href)} ${this.bundleName}`);
  }

  /**
   * Firefox keeps part of an entry if the reader leaves while it is being written; such a one is deleted.
   * @param {string} name
   */
  async #cached(name) {
    if (!this.bundleName) return undefined;
    try {
      const cache = await this.#cache();
      const response = await cache.match(name);
      if (!response) return undefined;
      const blob = await response.blob();
      const size = response.headers.get(SIZE_HEADER);
      if (size === null || Number(size) === blob.size) return blob;
      await cache.delete(name);
    } catch (error) {
      console.info(error);
    }
    return undefined;
  }

  async #loadBundle() {
    if (this.bundleName) {
      // The service worker would answer from the same cache, but with a copy.
      const cached = await this.#cached(this.bundleName);
      if (cached) return cached;
      const response = await fetch(this.bundleName);
      if (!response.ok) throw new Error(`${this.bundleName}: ${response.status}`);
      this.download.max = Number(response.headers.get("Content-Length"));
      const counter = new TransformStream({
        transform: (chunk, output) => {
          this.download.value += chunk.length;
          output.enqueue(chunk);
        },
        flush: () => this.download.removeAttribute("value"),
      });
      return new Response(response.body?.pipeThrough(counter)).blob();
    }
    if (document.readyState === "loading") {
      await new Promise((resolve) => document.addEventListener("DOMContentLoaded", resolve));
    }
    return blobOf(byId("bundle").textContent ?? "");
  }
}
