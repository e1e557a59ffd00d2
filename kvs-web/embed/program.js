// Loads the WebAssembly program, which all <kvs-zoo> elements of a page share.
import { offerReloadIfOutdated } from "./release.js";

/** The promise of the program's module. Undefined before the first attempt, and after a failed attempt. */
let loading;

/** Loads and starts the program, once per page. Resolves with its module. */
export function playground() {
  loading ??= start().catch((error) => {
    // Let the next call try again.
    loading = undefined;
    offerReloadIfOutdated();
    throw error;
  });
  return loading;
}

async function start() {
  const module = await import("./playground.js");
  await module.default();
  return module;
}

/** Makes all later calls of `playground` fail, because the program is unusable after a crash. */
export function markCrashed() {
  loading = Promise.reject(new Error("The playground has crashed. To use it again, reload this page."));
  // Without a handler, the browser would log an unhandled rejection.
  loading.catch(() => {});
}
