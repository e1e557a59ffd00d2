// Starts a background worker. Its first message, from kvs-web/src/ui/worker/handle.rs, is the page's compiled program.
import init, { serve } from "./playground.js";

async function start(program) {
  await init({ module_or_path: program });
  serve(self);
}

// A rejected promise wouldn't reach the main thread, so `reportError` turns it into an uncaught error.
addEventListener("message", ({ data }) => start(data).catch(reportError), { once: true });
