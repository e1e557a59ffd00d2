// Makes each <iframe> of embed.html as high as its content. Works as a classic script and as a module.
addEventListener("message", (event) => {
  // Declared in here because the top-level names of a classic script are global.
  const MIN_HEIGHT_PX = 80;
  const MAX_HEIGHT_PX = 4000;

  if (event.data?.type !== "kvs-zoo:resize" || !Number.isFinite(event.data.height)) return;

  // Accept a message only from a frame of this page, and only from the origin of that frame's URL.
  const frame = [...document.querySelectorAll("iframe")].find((iframe) => iframe.contentWindow === event.source);
  if (!frame) return;
  const hasOpaqueOrigin = frame.hasAttribute("sandbox") && !frame.sandbox.contains("allow-same-origin");
  const origin = hasOpaqueOrigin ? "null" : new URL(frame.src, document.baseURI).origin;
  if (event.origin !== origin) return;

  frame.style.height = `${Math.min(Math.max(event.data.height, MIN_HEIGHT_PX), MAX_HEIGHT_PX)}px`;
});
