// The service worker. It caches all files of one build, so that the playground opens without a network. The build
// defines FILES, the list of their names.

/** Several playgrounds may share an origin, such as releases in different folders. Each has its own caches. */
const CACHE_PREFIX = `kvs-zoo ${registration.scope} `;
/** The name of the cache for this build. It changes whenever the name of any file does. */
const CACHE = CACHE_PREFIX + FILES.join(" ");
/** A file with a checksum in its name never changes. All other files may change with the next release. */
const CHECKSUM = /^[\w-]+-[0-9a-f]{16}[._]|^book\/.*-[0-9a-f]{8,}\.\w+$/;
/** The paths of the playground and of its book. Other sites may be in other folders of the scope. */
const OWN_PATH = /^[^/]*$|^book\//;

self.addEventListener("install", (event) => event.waitUntil(cacheAllFiles()));
self.addEventListener("activate", (event) => event.waitUntil(replaceOldBuilds()));
self.addEventListener("fetch", (event) => {
  const { request } = event;
  if (request.method !== "GET" || !request.url.startsWith(registration.scope)) return;
  const [path] = request.url.slice(registration.scope.length).split(/[?#]/);
  if (OWN_PATH.test(path)) event.respondWith(CHECKSUM.test(path) ? cacheFirst(event) : networkFirst(request));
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

async function cacheFirst(event) {
  const { request } = event;
  const cached = await findCached(request);
  if (cached) return cached;

  // The file belongs to the book or to another build. Cache it, so that it is available offline from now on.
  const response = await fetch(request);
  if (response.ok) event.waitUntil(addToCache(request, response.clone()));
  return response;
}

async function addToCache(request, response) {
  try {
    const cache = await caches.open(CACHE);
    await cache.put(request, response);
  } catch (error) {
    // The storage is full or blocked, which only matters without a network.
    console.info(`${request.url} won't be available offline:`, error.message);
  }
}

async function networkFirst(request) {
  try {
    return await fetch(request, { cache: "no-cache" });
  } catch {
    return (await findCached(request)) ?? Response.error();
  }
}

/** Looks only into this build's cache, because other sites share the origin. Finds nothing if the storage fails. */
function findCached(request) {
  return caches.match(request, { cacheName: CACHE, ignoreSearch: true }).catch(() => undefined);
}
