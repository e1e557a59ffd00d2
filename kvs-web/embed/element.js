// The custom element <kvs-zoo>, which embeds a simulated cluster in a page.
//
// An element starts as a placeholder. When it comes near the window, it loads the WebAssembly program, creates a `Run`
// from its attributes, and mounts that run in its shadow DOM. From then on the program does the rendering, and the
// element only passes on changes of its attributes, size and visibility. The `data-` attributes that the element sets
// on itself tell the style sheets which state it is in.
//
// A page may take an element out and put it back, as tabs do. So once the reader has used an element, its run stays
// mounted, with her code and its verdict, until the garbage collector frees the element.
import { createElement, keepOwnKeys } from "../dom.js";
import { contentError, styleError } from "../package/tag-errors.js";
import { ATTRIBUTES, STYLE_ATTRIBUTES, defineReflectedProperty, isScene, reflect } from "./attributes.js";
import { crashNotice, onCrash } from "./crash.js";
import { EarlyTaps } from "./early-taps.js";
import { SCRIPT_FOLDER, fetchNamedFiles, resolveAttributes } from "./files.js";
import { closestStill, fetchStills, sceneClasses, scenePlaceholder, storeName } from "./placeholder.js";
import { markCrashed, playground } from "./program.js";
import { offerReloadIfOutdated } from "./release.js";
import { hasStatement, hasWorkbench, sceneName } from "./schedule.js";
import { holdHeight, isNewVisit } from "./scroll-anchor.js";
import { isInSight, unwatchSight, watchSight } from "./sight.js";
import { adoptStrayCaption } from "./stray-caption.js";
import { ThemeFollower } from "./theme.js";
import { allowTranslation } from "./translation.js";

/** The URL of the full playground. The build defines HAS_PAGE, which is false for the npm package. */
const PLAYGROUND_URL = HAS_PAGE ? new URL("index.html", SCRIPT_FOLDER).href : "";
/** Elements load when they are this close to the window. */
const LOAD_DISTANCE = "400px";
/** Content may reach this many pixels beyond an element, as shadows and outlines do, and still count as fitting. */
const OVERFLOW_MAX = 8;
/** The events that the program sends to the page. */
const SCENE_EVENTS = ["kvs-zoo:solved", "kvs-zoo:refuted"];

const loadObserver = new IntersectionObserver(
  (entries) => {
    for (const { isIntersecting, target } of entries) {
      // The element displays its own errors.
      if (isIntersecting) target.load().catch(() => {});
    }
  },
  { rootMargin: LOAD_DISTANCE },
);
const sizeObserver = new ResizeObserver((entries) => {
  // The content of an element is observed, too, because it can outgrow a height that the author has set.
  for (const { target } of entries) (target instanceof KvsZoo ? target : target.getRootNode().host)?.resized();
});
const unmountWhenFreed = new FinalizationRegistry((run) => run.unmount());

export class KvsZoo extends HTMLElement {
  static #connected = new Set();

  static {
    onCrash((crash) => {
      if (!crash.isInWorker) markCrashed();
      for (const element of KvsZoo.#connected) element.#showCrash(crash);
    });
    addEventListener("hashchange", () => KvsZoo.#connected.forEach((element) => element.#scrollToLinkedAnswer()));
  }

  #run;
  /** The promise that `load` returns. Undefined before the first attempt, and after a failed attempt. */
  #loaded;
  /** Resolves when the style sheet has loaded, or with an error if it has failed to load. */
  #stylesLoaded;
  #isMounted = false;
  /** Whether the reader has clicked or focused anything in the element. */
  #isUsed = false;
  #hasFailed = false;
  /** Counts attribute changes, so that a change can tell whether a newer one has superseded it. */
  #changes = 0;
  /** The scene's events that wait for the element to return to the document, where the page can hear them. */
  #heldEvents = [];
  #theme = new ThemeFollower(this);

  /** The container into which the program renders. A click on any part of it gives the element the focus. */
  #root = createElement("div", { className: "root isolated", tabIndex: -1 });
  #box = createElement("div", { className: "box" });
  #placeholder = createElement("div", { className: "stage isolated", inert: true, hidden: true });
  /** Shows the poster that the page's build has put between the tags: see kvs-lesson/src/poster. */
  #posterSlot = createElement("slot", { name: "poster" });
  #earlyTaps = new EarlyTaps(this.#posterSlot);
  #errorMessage = createElement("p", { className: "trouble isolated" });

  /**
   * If the attributes come from a URL, the names of all its parameters. Anyone can write a URL, so such attributes may
   * not supply code.
   */
  namesInLink;

  static observedAttributes = ATTRIBUTES;

  constructor() {
    super();
    // A property that was set before the element was upgraded shadows the class's setter, so set it again.
    for (const name of ATTRIBUTES.filter((name) => Object.hasOwn(this, name))) {
      const value = this[name];
      delete this[name];
      // A script that runs `element.src = element.src` that early doesn't mean to remove the attribute.
      if (value !== undefined) this[name] = value;
    }
  }

  /** The `Run` (see playground.d.ts), or undefined until the element is loaded. */
  get run() {
    return this.#run;
  }

  /** Sets the attribute `run`, which holds a link to a run. */
  set run(link) {
    reflect(this, "run", link);
  }

  connectedCallback() {
    if (!this.shadowRoot) {
      adoptStrayCaption(this);
      // The browser doesn't report the attributes that the constructor has set.
      this.toggleAttribute("data-scene", isScene(this));
      this.#createShadowDom();
      this.#showPlaceholder();
    }
    this.#box.append(this.#root);
    this.#theme.update();

    loadObserver.observe(this);
    sizeObserver.observe(this);
    sizeObserver.observe(this.#root);
    KvsZoo.#connected.add(this);
    if (this.#run) this.#showRun();
    for (const { type, detail } of this.#heldEvents.splice(0)) emit(this, type, detail);
  }

  disconnectedCallback() {
    loadObserver.unobserve(this);
    unwatchSight(this);
    sizeObserver.unobserve(this);
    sizeObserver.unobserve(this.#root);
    KvsZoo.#connected.delete(this);
    if (this.#isUsed) {
      this.#run?.inSight(false);
      this.#run?.inDocument(false);
    } else {
      this.#run?.unmount();
      this.#isMounted = false;
    }
    // The program refers to the container, which would keep the element from being freed.
    this.#root.remove();
  }

  /** Starts another run. Attributes that change together, or while the element loads, count as one change. */
  async attributeChangedCallback(name, oldValue, value) {
    if (name === "theme" && this.shadowRoot) this.#theme.update();
    // Frameworks may set the same value whenever they render.
    const keepsRun = value === oldValue || (STYLE_ATTRIBUTES.includes(name) && !styleError(this));
    if (keepsRun && !this.#hasFailed) return;

    const change = ++this.#changes;
    this.toggleAttribute("data-scene", isScene(this));
    if (!this.#loaded && !this.#hasFailed) return this.#showPlaceholder();

    await this.#loaded?.catch(() => {});
    if (change !== this.#changes) return;
    if (!this.#run) {
      // The last attempt to load has failed, but the new attributes may work.
      this.load().catch(() => {});
      return;
    }

    try {
      const options = await this.#runOptions();
      if (change !== this.#changes) return;
      this.#run.loadForElement(options);
      this.#setError(null);
    } catch (error) {
      this.#setError(error);
    }
  }

  /** Loads the element now, even if it is far from the window. Resolves with its run. */
  load() {
    this.#loaded ??= this.#createRun().catch((error) => {
      this.#loaded = undefined;
      this.#setError(error);
      throw error;
    });
    return this.#loaded;
  }

  /** Repeats the run with other store options, such as "replicas=5". Without options, restarts the original run. */
  async tryOptions(options) {
    const run = await this.load();
    run.load(await this.#runOptions());
    if (options) run.setOptions(options);
  }

  /** Fits the picture to the element's width, and to its height if the author has set one. */
  resized() {
    // The browser loads the style sheet again when the page moves the element. Until then, its size means nothing.
    const hasStyles = getComputedStyle(this).containerType !== "normal";
    if (!hasStyles) return;

    const isTooLow = this.#root.offsetHeight > this.clientHeight + OVERFLOW_MAX;
    if (isTooLow || this.hasAttribute("data-sized")) {
      this.toggleAttribute("data-sized", true);
      this.#root.style.setProperty("--own-height", `${this.clientHeight}px`);
    }
    // A hidden element doesn't notice when the page switches its theme.
    this.#theme.update();
    this.#run?.resized();
  }

  #createShadowDom() {
    const style = createElement("link", { rel: "stylesheet", href: new URL("./kvs-zoo.css", import.meta.url).href });
    this.#stylesLoaded = new Promise((resolve) => {
      style.onload = () => resolve();
      style.onerror = () => resolve(new Error(`The styles could not be loaded from ${style.href}.`));
    });
    style.addEventListener("error", offerReloadIfOutdated);

    this.#errorMessage.setAttribute("role", "status");
    this.#errorMessage.dataset.testid = "trouble";
    this.#errorMessage.hidden = !this.#hasFailed;

    const content = createElement("div", { className: "still compact" }, this.#placeholder, createElement("slot"));
    this.#box.append(this.#posterSlot);
    holdHeight(this, this.#stylesLoaded);
    this.attachShadow({ mode: "open" }).append(style, this.#theme.probe, this.#errorMessage, this.#box, content);
    this.#posterSlot.addEventListener("slotchange", () => {
      this.toggleAttribute("data-poster", this.#hasPoster());
      if (this.#hasPoster()) this.#placeholder.hidden = true;
    });

    allowTranslation(this.shadowRoot);
    keepOwnKeys(this);
    for (const type of ["click", "focusin"]) this.addEventListener(type, () => (this.#isUsed = true), true);
    KvsZoo.#forwardSceneEvents(this.#root, new WeakRef(this));
  }

  /** The reference to the element is weak, because the program refers to `root` and so to its listeners. */
  static #forwardSceneEvents(root, reference) {
    for (const type of SCENE_EVENTS) {
      root.addEventListener(type, ({ detail }) => {
        const element = reference.deref();
        if (!element) return;
        if (element.isConnected) emit(element, type, detail);
        else element.#heldEvents.push({ type, detail });
      });
    }
  }

  #hasPoster() {
    return this.#posterSlot.assignedElements().length > 0;
  }

  /** Returns whether the page has put a picture between the element's tags. */
  #hasOwnPicture() {
    return this.querySelector("img, picture, svg") !== null;
  }

  #showPlaceholder() {
    if (!this.shadowRoot) return;
    if (isScene(this)) this.#showScenePlaceholder();
    else if (!this.#hasOwnPicture()) this.#showStorePlaceholder();
  }

  async #showStorePlaceholder() {
    // Start this download first, so that it overlaps with the others.
    const stills = fetchStills();
    const store = await resolveAttributes(this).then(storeName, () => undefined);
    await this.#stylesLoaded;
    const svgByWidth = (await stills)[store] ?? {};

    const svg = closestStill(svgByWidth, this.clientWidth);
    // The element may have received its children during the downloads.
    this.#placeholder.hidden = svg === undefined || this.#hasOwnPicture();
    this.#placeholder.innerHTML = svg ?? "";
  }

  async #showScenePlaceholder() {
    const { schedule = "", figure } = await resolveAttributes(this).catch(() => ({}));
    const classes = sceneClasses({ schedule, figure, code: this.code });
    for (const [name, applies] of Object.entries(classes)) this.#placeholder.classList.toggle(name, applies);
    this.#placeholder.replaceChildren(...scenePlaceholder(schedule));
    this.#placeholder.hidden = this.#hasPoster();
    this.toggleAttribute("data-listing", hasStatement(schedule, "listing"));
    this.toggleAttribute("data-workbench", hasWorkbench(schedule));

    // After a reload or the Back button, readers expect their last scroll position instead.
    if (isNewVisit()) this.#scrollToLinkedAnswer();
  }

  /** Scrolls here if the page's URL holds an answer to this scene. kvs-lesson/src/workbench/link.rs has the format. */
  async #scrollToLinkedAnswer() {
    if (!this.hasAttribute("data-workbench")) return;
    const { schedule = "" } = await resolveAttributes(this);
    if (!location.hash.startsWith(`#answer=${sceneName(schedule)}.`)) return;

    // Load before scrolling, which gives the scenes above time to reach their heights.
    await this.load().catch(() => {});
    // Align the top edge: on a busy machine the scene hasn't rendered yet, so its height is unknown.
    this.#root.scrollIntoView({ behavior: "instant", block: "start" });
  }

  async #createRun() {
    this.setAttribute("aria-busy", "true");
    try {
      const options = await this.#runOptions();
      const [module, stylesError] = await Promise.all([playground(), this.#stylesLoaded]);
      if (stylesError) throw stylesError;
      const run = module.Run.forElement(options);
      run.subscribe(changeListener(this));
      this.#run = run;
      unmountWhenFreed.register(this, run);
      this.#setError(null);
      if (this.isConnected) this.#showRun();
      emit(this, "kvs-zoo:load");
      return run;
    } finally {
      this.removeAttribute("aria-busy");
    }
  }

  /** Checks the attributes and fetches the files that they refer to. Returns the argument for `new Run`. */
  async #runOptions() {
    const error = styleError(this) ?? contentError(this.getAttributeNames(), this.textContent);
    if (error) throw error;
    const { addresses, ...options } = await resolveAttributes(this);

    // The program also imports these scripts, and reports any failure. Importing them here lets bundlers find them.
    if (this.code) await import("./playground_code.js").catch(() => {});
    if (hasWorkbench(options.schedule ?? "")) import("./playground_editor.js").catch(() => {});

    if (matchMedia("(prefers-reduced-motion: reduce)").matches) delete options.autoplay;
    await this.#checkNames();
    const files = await fetchNamedFiles(this, { ...options, addresses });
    return { ...options, files };
  }

  async #checkNames() {
    const { checkAttributeNames } = await playground();
    try {
      checkAttributeNames(this.namesInLink ?? this.getAttributeNames());
    } catch (error) {
      // Its picture shows the default in place of the mistyped setting.
      this.#placeholder.remove();
      throw error;
    }
  }

  /** Shows the run in an element that is in the document. */
  #showRun() {
    if (this.#isMounted) this.#run.inDocument(true);
    else this.#mount();

    // The element is empty until its first render, so only the watcher's first report can tell whether it is in sight.
    this.#run.inSight(false);
    watchSight(this, (isVisible) => this.#run?.inSight(isVisible));
  }

  /** Replaces the placeholder with the live run. */
  #mount() {
    holdHeight(this, this.#stylesLoaded);
    this.#run.mount(this.#root, PLAYGROUND_URL);
    this.#isMounted = true;
    this.#earlyTaps.repeatIn(this.#root);
    this.toggleAttribute("data-alone", !PLAYGROUND_URL);
    this.#placeholder.remove();
    this.toggleAttribute("data-live", true);
    // When the page is printed, the picture between the tags replaces the live run.
    this.toggleAttribute("data-still", this.#hasOwnPicture());
  }

  /** Tells the reader that the program or one of its workers has crashed. */
  #showCrash(crash) {
    if (!this.#run) return;
    // We can't tell which element a worker belonged to, so every element in sight shows the notice.
    if (crash.isInWorker && !isInSight(this)) return;

    const runUrl = this.#root.querySelector("[data-testid=open-page]")?.href ?? PLAYGROUND_URL;
    const notice = crashNotice(crash, runUrl);
    notice.querySelector("a").target = "_blank";
    this.#root.before(notice);
    if (crash.isInWorker) return;

    this.#root.inert = true;
    this.#run = undefined;
    // After a crash this promise is rejected, so later calls of `load` fail.
    this.#loaded = playground();
    emit(this, "kvs-zoo:error", crash.text);
  }

  /** Shows an error above the content. Null clears the last error. */
  #setError(error) {
    const text = error ? error.message || String(error) : "";
    this.#hasFailed = text !== "";
    this.toggleAttribute("data-failed", this.#hasFailed);
    this.#errorMessage.hidden = !this.#hasFailed;
    this.#errorMessage.textContent = text;
    if (this.#hasFailed) emit(this, "kvs-zoo:error", text);
    // A new release may have removed the schedule, or have changed it in a way that this program doesn't understand.
    if (this.#hasFailed && this.src) offerReloadIfOutdated();
  }
}

function emit(element, type, detail) {
  element.dispatchEvent(new CustomEvent(type, { detail, bubbles: true }));
}

/**
 * Returns a listener that dispatches a run's changes as events of its element. The element owns the run, and the run
 * owns the listener, so a strong reference to the element would keep all three alive forever.
 */
function changeListener(element) {
  const reference = new WeakRef(element);
  return (change) => {
    const target = reference.deref();
    if (target) emit(target, "kvs-zoo:change", change);
  };
}

// React, Vue and other frameworks set properties instead of attributes. The class defines `run` itself.
for (const name of ATTRIBUTES) {
  if (name !== "run") defineReflectedProperty(KvsZoo.prototype, name);
}
