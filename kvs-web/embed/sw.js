// The service worker. It caches all files of one build, so that the playground opens without a network. The build
// defines FILES, the list of their names.

/** Several playgrounds may share an origin, such as releases in different folders. Each has its own caches. */
const CACHE_PREFIX = `kvs-zoo ${registration.scope} `;
/** The name of the cache for this build. It changes whenever the name of any file does. */
const CACHE = CACHE_PREFIX + FILES.join(" ");
/** A file with a checksum in its name never changes. All other files may change with the next release. */
const CHECKSUM = /-[0-9a-f]{8,}[._]/;

self.addEventListener("install", (event) => event.waitUntil(cacheAllFiles()));
self.addEventListener("activate", (event) => event.waitUntil(replaceOldBuilds()));
self.addEventListener("fetch", (event) => {
  const { request } = event;
  if (request.method !== "GET" || new URL(request.url).origin !== location.origin) return;
  event.respondWith(CHECKSUM.test(request.url) ? cacheFirst(request) : networkFirst(request));
});

async function cacheAllFiles() {
  // Always ask the server: under a name without a checksum, the HTTP cache may hold a file of another release.
  const requests = FILES.map((file) => new Request(file, { cache: CHECKSUM.test(file) ? "no-cache" : "reload" }));
  const cache = await caches.open(CACHE);
  await cache.addAll(requests);
}

async function replaceOldBuilds() {
  const names = await caches.keys();
  const outdated = names.filter((name) => name.startsWith(CACHE_PREFIX) && name !== CACHE);
  await Promise.all(outdated.map((name) => caches.delete(name)));
  await self.clients.claim();
}

async function cacheFirst(request) {
  const cached = await findCached(request);
  if (cached) return cached;

  // The file belongs to the book or to another build. Cache it, so that it is available offline from now on.
  const response = await fetch(request);
  if (response.ok) {
    const cache = await caches.open(CACHE);
    await cache.put(request, response.clone());
  }
  return response;
}

async function networkFirst(request) {
  try {
    return await fetch(request, { cache: "no-cache" });
  } catch {
    return (await findCached(request)) ?? Response.error();
  }
}

function findCached(request) {
  return caches.match(request, { ignoreSearch: true });
}
