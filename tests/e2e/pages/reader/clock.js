// Gives a page a virtual clock. book.rs runs this before the page's own scripts, so it isn't a module.
window.clock = (() => {
  /** The longest wait for something. */
  const PATIENCE_MS = 60_000;
  /** The usual time between two frames. */
  const FRAME_MS = 100;
  /** The longest time between two frames that the page counts in full. */
  const LONG_FRAME_MS = 250;
  /** The longest rest between two frames: see kvs-web/src/ui/frame.rs. */
  const REST_MAX_MS = 220;

  const realFrame = requestAnimationFrame.bind(window);
  const requested = new Map();
  let now = 0;
  let lastRequest = 0;
  window.requestAnimationFrame = (draw) => (requested.set(++lastRequest, draw), lastRequest);
  window.cancelAnimationFrame = (request) => requested.delete(request);
  performance.now = () => now;
  // While nothing moves, the page rests for up to 220 ms before it requests a frame. This clock has no such waits.
  const realTimeout = setTimeout.bind(window);
  window.setTimeout = (action, ms, ...values) => realTimeout(action, ms <= REST_MAX_MS ? 0 : ms, ...values);

  /** Waits for the page's timers: Yew continues a long render in one. */
  async function rendered() {
    for (let count = 0; count < 3; count++) await new Promise((done) => setTimeout(done));
  }

  /** Waits until something is rendered. On a busy machine, Yew needs more timers for that. Returns whether it is. */
  async function appears(isSo) {
    for (let count = 0; count < 100 && !isSo(); count++) await rendered();
    return Boolean(isSo());
  }

  /** Waits until the browser has reported what is in sight. */
  async function observed() {
    for (let count = 0; count < 2; count++) await new Promise(realFrame);
    await rendered();
  }

  /** Gives the page frames until something is so, but at most for this time. Returns whether it is so. */
  async function watch(mostMs, isSo = () => false, frameMs = FRAME_MS) {
    for (const end = now + mostMs; now < end && !isSo();) {
      if (!requested.size) await rendered();
      if (!requested.size) break;
      now += frameMs;
      const due = [...requested.values()];
      requested.clear();
      for (const draw of due) draw(now);
      // Yew handles the frame in a microtask.
      for (let count = 0; count < 5; count++) await null;
    }
    await rendered();
    return isSo();
  }

  return { PATIENCE_MS, FRAME_MS, LONG_FRAME_MS, requested, rendered, appears, observed, watch };
})();
