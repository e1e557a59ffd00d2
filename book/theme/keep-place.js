// Restores the reader's place after a reload, or after Back. The browser remembers only a number of pixels, and the
// scenes get their heights later than that. So this script remembers a block of text, and its distance from the top.
(() => {
  const main = document.querySelector("main");
  const key = `place:${location.pathname}`;
  const texts = () => [...main.children].filter((block) => block.localName !== "kvs-zoo" && block.offsetHeight > 0);
  const topOf = (block) => block.getBoundingClientRect().top;

  function remember() {
    // The lines above a heading may wrap differently next time, if the font came too late for this page.
    const ahead = texts().filter((block) => topOf(block) >= 0);
    const heading = ahead.find((block) => block.localName === "h2" && topOf(block) < innerHeight / 2);
    const index = texts().indexOf(heading ?? ahead[0]);
    if (index < 0 || scrollY === 0) return sessionStorage.removeItem(key);
    sessionStorage.setItem(key, JSON.stringify({ index, top: topOf(texts()[index]) }));
  }
  addEventListener("pagehide", remember);

  const place = JSON.parse(sessionStorage.getItem(key));
  const block = texts()[place?.index];
  if (performance.getEntriesByType("navigation")[0]?.type === "navigate" || !block) return;

  // The block stays where it was until the reader acts, also when the browser restores its pixels. A drag of the scroll
  // bar may have no event, so scrolling is undone only for a moment after the last change of the layout.
  const [holding, SETTLE_MS] = [new AbortController(), 1000];
  let changedAt = performance.now();
  const hold = () => scrollBy({ top: topOf(block) - place.top, behavior: "instant" });
  const onChange = () => ((changedAt = performance.now()), hold());
  const onScroll = () => {
    const isSettled = document.readyState === "complete" && performance.now() > changedAt + SETTLE_MS;
    if (isSettled && main.offsetHeight === height && Math.abs(topOf(block) - place.top) > 2) holding.abort();
    else hold();
  };
  let height;
  const observer = new ResizeObserver(() => ((height = main.offsetHeight), onChange()));
  observer.observe(main);
  holding.signal.onabort = () => observer.disconnect();
  const options = { capture: true, passive: true, signal: holding.signal };
  addEventListener("load", onChange, options);
  document.addEventListener("scroll", onScroll, options);
  for (const type of ["wheel", "pointerdown", "keydown", "hashchange"])
    addEventListener(type, () => holding.abort(), options);
})();
