// The service worker: after one visit the site opens without a network.
// A new bundle has a new name, so this script changes with it and replaces the old cache.

const prefix = `quorumlab ${registration.scope} `; // one host may carry several sites
const bundle = "BUNDLE";
const dataFiles = [bundle].concat(["RECORDINGS"]);
const opened = () => caches.open(prefix + bundle);

addEventListener("install", (event) => event.waitUntil((async () => {
  const cache = await opened();
  await cache.add(new Request("index.html", { cache: "no-cache" }));
  for (const name of dataFiles) if (!(await cache.match(name))) await cache.add(name);
  await skipWaiting();
})()));

addEventListener("activate", (event) => event.waitUntil((async () => {
  for (const name of await caches.keys()) if (name.startsWith(prefix) && name !== prefix + bundle) await caches.delete(name);
  await clients.claim();
})()));

addEventListener("fetch", (event) => {
  const name = event.request.url.slice(registration.scope.length).replace(/[?#].*/, "") || "index.html";
  const cached = async () => (await opened()).match(name);
  if (dataFiles.includes(name)) event.respondWith(cached().then((answer) => answer ?? fetch(event.request)));
  if (name === "index.html") event.respondWith(fetch(event.request).catch(cached));
});
