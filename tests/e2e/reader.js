// A reader of the book's scenes, with a virtual clock. book.rs runs this before each page, and moves the mouse for it.
//
// `reader.solve`, `look` and `fail` are generators. They yield the points of each click or stroke, and return their
// findings.
window.reader = (() => {
  /** The time between two clicks. */
  const PAUSE_MS = 2_000;
  /** The longest wait for something. */
  const PATIENCE_MS = 60_000;
  /** For how long doing nothing must not win a task. */
  const IDLE_MS = 20_000;
  /** The usual time between two frames. */
  const FRAME_MS = 100;
  /** The longest time between two frames that the page counts in full. */
  const LONG_FRAME_MS = 250;
  /** The longest rest between two frames: see kvs-web/src/ui/frame.rs. */
  const REST_MAX_MS = 220;
  /** The least height that the texts of a frame must leave to its picture or its code. */
  const PICTURE_MIN = 200;
  /** The same for a stage that has only one row: a client and its server. */
  const ROW_MIN = 150;
  /** The outer box of a scene. */
  const FRAME = ".scene > :is(.scene-box, .scene-trial, .workbench)";
  /** The parts of a frame that may scroll. */
  const SCROLLING = ".figure-box, .scene-listing, .source, kvs-editor, .lattice-timeline, .bench-checks, .bench-drawer";

  // ---- the clock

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

  // ---- a scene

  const barHeight = () => document.querySelector("#mdbook-menu-bar").offsetHeight;
  const isShown = (element) => element.checkVisibility({ visibilityProperty: true });

  class Scene {
    static async open(element) {
      element.closest("details")?.setAttribute("open", "");
      await element.load();
      const scene = Object.assign(new Scene(), { element });
      // A listing that grows later could move the scene from under the mouse.
      do await rendered();
      while (!scene.find("[data-testid=embedded]") || scene.find("[data-testid=listing]:not(:has(kvs-listing))"));
      element.scrollIntoView({ behavior: "instant", block: "start" });
      scrollBy({ top: -barHeight(), behavior: "instant" });
      const content = "[data-node], .figure, [data-point], [data-testid=replica], kvs-listing, .ending";
      while (!scene.find(content)) await rendered();
      await observed();
      return scene;
    }

    find = (selector) => this.element.shadowRoot.querySelector(selector);
    all = (selector) => [...this.element.shadowRoot.querySelectorAll(selector)];
    phase = () => this.find("[data-testid=scene]").dataset.phase;
    hasWon = () => this.find("[data-success=reader]") !== null;

    /** Presses a button of the frame. Returns false if it is missing or disabled. */
    async press(name) {
      const button = this.find(`[data-testid=scene-${name}]:enabled`);
      button?.click();
      await rendered();
      return button !== null;
    }

    /** Goes to the end of the passages that play. */
    async skip() {
      while (this.phase() === "playing") {
        if (await this.press("next")) continue;
        await appears(() => requested.size > 0);
        if (!(await watch(PATIENCE_MS, () => this.phase() !== "playing", LONG_FRAME_MS)))
          throw new Error("a passage doesn't end");
      }
    }

    /** Reads up to the task of this part, or of the next one. */
    async readUpToTask() {
      for (await this.skip(); this.phase() !== "turn"; await this.skip())
        if (!(await this.press("answer")) && !(await this.press("next"))) throw new Error("the task never comes");
    }

    /** Presses each of these buttons that is shown, such as tabs. `afterPress` is called after each. */
    async visit(selector, afterPress) {
      for (const button of this.all(selector).filter(isShown)) {
        button.click();
        await rendered();
        afterPress();
      }
    }
  }

  // ---- tasks

  /** Where a reader would try to click, as shares of a length, from the middle outward. */
  const AIMS = [0.5, 0.35, 0.65, 0.2, 0.8];

  function pointsWithin(element) {
    const { x, y, width, height } = element.getBoundingClientRect();
    return AIMS.flatMap((right) => AIMS.map((down) => [x + right * width, y + down * height]));
  }

  function pointsAlong(path) {
    const pointAt = (share) => path.getPointAtLength(share * path.getTotalLength());
    return AIMS.map((share) => pointAt(share).matrixTransform(path.getScreenCTM())).map(({ x, y }) => [x, y]);
  }

  /** Carries out the solution of a task with the mouse. */
  class TaskSolver {
    constructor(scene) {
      this.scene = scene;
    }

    /** Returns a point at which a click hits an element. Messages may cover its middle. */
    pointOn(selector) {
      const target = typeof selector === "string" ? this.scene.find(selector) : selector;
      if (!target) throw new Error(`there is no ${selector} to click`);
      const wire = target.querySelector(":scope > .wire");
      const points = wire ? pointsAlong(wire) : pointsWithin(target.querySelector(":scope > .body") ?? target);
      for (const point of points.map((point) => point.map(Math.round)))
        if (target.contains(this.scene.element.shadowRoot.elementFromPoint(...point))) return point;
      throw new Error(`${target.ariaLabel ?? target.textContent} is covered, or out of the window`);
    }

    /** Waits for two seconds, and clicks. */
    async *click(selector) {
      await watch(PAUSE_MS);
      yield [this.pointOn(selector)];
      await rendered();
    }

    async *choose(server, action) {
      yield* this.click(`[data-node=${server}]`);
      yield* this.click(`[data-testid=${action}]`);
    }

    async *slide(slider, position) {
      await watch(PAUSE_MS);
      const { x, y, width, height } = slider.getBoundingClientRect();
      // The thumb is 16 pixels wide.
      yield [[x + 8 + ((width - 16) * position) / slider.max, y + height / 2]];
      await rendered();
      if (+slider.value !== position) throw new Error(`the slider is at ${slider.value}, not at ${position}`);
    }

    /** Returns a stroke between two groups of nodes, if a straight line divides them. */
    strokeBetween(groups) {
      const middle = (name) => {
        const { x, y, width, height } = this.scene.find(`[data-node=${name}] .body`).getBoundingClientRect();
        return [x + width / 2, y + height / 2];
      };
      const [one, other] = groups.map((names) => names.map(middle));
      let best = { gap: 20 };
      for (let angle = 0; angle < 2 * Math.PI; angle += 0.05) {
        const [cos, sin] = [Math.cos(angle), Math.sin(angle)];
        const height = ([x, y]) => x * cos + y * sin;
        const sorted = (points) => points.toSorted((a, b) => height(a) - height(b));
        const [below, above] = [sorted(one).at(-1), sorted(other)[0]];
        const [gap, x, y] = [height(above) - height(below), (below[0] + above[0]) / 2, (below[1] + above[1]) / 2];
        if (gap > best.gap) best = { gap, stroke: [-50, 0, 50].map((way) => [x - way * sin, y + way * cos]) };
      }
      return best.stroke;
    }

    /** Returns the people whose requests in the solution go to one of these servers. */
    clientsOf(servers) {
      const requests = this.solution.map((statement) => /^(\w+): .* -> (\w+)/.exec(statement) ?? []);
      return requests.filter(([, , server]) => servers.includes(server)).map(([, client]) => client);
    }

    /**
     * Draws a partition of all servers, unless it is a single link, or the wall would part a person from her server.
     * Else clicks each link.
     */
    async *cut(groups) {
      const servers = this.scene.all(".cluster .node.server").map(({ dataset }) => dataset.node);
      const sides = groups.map((names) => names.filter((name) => servers.includes(name)));
      if (groups.length === 2 && groups.flat().length > 2 && sides.flat().length === servers.length) {
        const namesPeople = groups.flat().length > servers.length;
        const withPeople = (side) => (namesPeople ? side : [...side, ...this.clientsOf(side)]);
        const stroke = this.strokeBetween(sides.map((side, index) => (side.length ? withPeople(side) : groups[index])));
        if (stroke) {
          await watch(PAUSE_MS);
          yield stroke;
          return rendered();
        }
      }
      yield* this.clickLinks(groups, "false");
    }

    async *clickLinks(groups, isCut) {
      const groupOf = (name) => groups.findIndex((names) => names.includes(name));
      const isBetween = ([one, other]) => one >= 0 && other >= 0 && one !== other;
      const links = this.scene.all(`[data-link][aria-pressed=${isCut}]`).map(({ dataset }) => dataset.link);
      for (const link of links.filter((link) => isBetween(link.split("-").map(groupOf))))
        yield* this.click(`[data-link=${link}]`);
    }

    async *heal() {
      const link = "[data-link][aria-pressed=true]";
      while (this.scene.find("[data-wall]")) yield* this.click("[data-wall]");
      for (const { dataset } of this.scene.all(link)) yield* this.click(`[data-link=${dataset.link}]`);
    }

    /** Waits until an expectation holds in a copy of the run. */
    async awaitGoal(expectation) {
      const { run } = this.scene.element;
      const holds = () => {
        const copy = new run.constructor({ run: run.link });
        try {
          copy.input(expectation);
          return true;
        } catch {
          return false;
        } finally {
          copy.free();
        }
      };
      for (let waited = 0; waited < PATIENCE_MS / 2 && !this.scene.hasWon() && !holds(); waited += 500)
        await watch(500);
    }

    async awaitReply(client) {
      const isIdle = () => this.scene.element.run.history().every((op) => op.client !== client || op.ended !== null);
      await watch(FRAME_MS);
      await watch(PATIENCE_MS, isIdle);
    }

    /** Does what the first statements say by one control of the frame. Returns how many that covers. */
    async *useControl({ buttons, dials, settings }, statements) {
      const [first] = statements;
      const request = (text) => text.replace(/\s+expect\b.*/, "");
      const withClient = (text) => (isRequest(text) && !/^\w+:/.test(text) ? `${this.firstClient()}: ${text}` : text);
      const isSame = (own, other = "") => withClient(own) === withClient(request(other));
      const isOnStage = (button) => button.statements.length === 1 && isRequest(button.statements[0]);
      const isOffered = (button) => button.statements.every((own, index) => isSame(own, statements[index]));
      // A button without a label offers the next number.
      const anyNumber = (text) => request(text).replace(/=\d+/, "=");
      const isOfferedLater = (button) => !button.label && isSame(anyNumber(button.statements[0]), anyNumber(first));
      const button = buttons.find(isOffered) ?? buttons.find(isOfferedLater);
      if (button) {
        const index = buttons.filter((other) => isOnStage(other) === isOnStage(button)).indexOf(button);
        // While a figure is in front of the stage, the buttons for requests stand above it.
        const forRequest = this.scene.find("[data-request]") ? `[data-request="${index}"]` : `[data-button="${index}"]`;
        yield* this.click(isOnStage(button) ? forRequest : this.scene.all("[data-testid=scene-button]")[index]);
        const last = statements[button.statements.length - 1];
        if (last !== request(last)) await this.awaitReply(withClient(last).split(":")[0]);
        return button.statements.length;
      }
      for (const [index, { from, to, by, template }] of dials.entries())
        for (let number = from; number <= to; number += by)
          if (template.replace("{}", number) === first) {
            yield* this.slide(this.scene.all("[data-testid=scene-dial]")[index], (number - from) / by);
            return 1;
          }
      const [, option, value] = /^set (\S+)=(\S+)/.exec(first) ?? [];
      if (!option) return 0;
      const control = this.scene.find(`[data-testid=scene-${option}]`);
      if (control.matches("input")) yield* this.slide(control, value - settings[option]);
      else yield* this.click(control.querySelector(`[data-value="${value}"]`) ?? control);
      return 1;
    }

    firstClient = () => this.scene.element.run.state().nodes.find(({ isServer }) => !isServer).name;

    /** Does what a statement says on the stage, or by waiting. */
    async *useStage(statement) {
      const [word, ...rest] = statement.split(" ");
      const groups = rest
        .join(" ")
        .split("|")
        .map((names) => names.trim().split(" "));
      const { run } = this.scene.element;
      switch (word) {
        case "cut":
          return yield* this.cut(groups);
        case "heal":
          return yield* rest.length ? this.clickLinks(groups, "true") : this.heal();
        case "crash":
        case "restart":
          return yield* this.click(`[data-power="${this.scene.find(`[data-node=${rest[0]}]`).dataset.id}"]`);
        case "isolate":
          return yield* this.choose(rest[0], "isolate");
        case "pause":
        case "resume":
          return yield* this.choose(rest[0], "pause-node");
        case "run": {
          const end =
            run.now + parseFloat(rest[0]) * (rest[0].endsWith("us") ? 0.001 : rest[0].endsWith("ms") ? 1 : 1000);
          return watch(PATIENCE_MS, () => run.now >= end);
        }
        case "settle":
          return this.awaitGoal("expect agree");
        case "expect":
          return this.awaitGoal(statement);
        default:
          throw new Error("a reader can't click this");
      }
    }

    async *solve(script, solution) {
      this.solution = solution;
      for (let index = 0; index < solution.length;) {
        try {
          const count = yield* this.useControl(script, solution.slice(index));
          if (count === 0) yield* this.useStage(solution[index]);
          index += count || 1;
        } catch (error) {
          throw new Error(`${solution[index]}: ${error.message}`);
        }
      }
      if (await watch(PATIENCE_MS, this.scene.hasWon)) return;
      const last = this.scene.element.run.history().slice(-3);
      const outcomes = last.map(({ client, operation, outcome }) => `${client}: ${operation} → ${outcome}`);
      throw new Error(`the clicks don't win: ${outcomes.join("; ")}`);
    }
  }

  // ---- puzzles

  /** Wins a puzzle by clicking the moves that its hints mark. `afterMove` is called in each position. */
  async function* followHints(scene, afterMove = () => {}) {
    while (await scene.press("previous")) afterMove();
    while (await scene.press("next")) afterMove();
    if (scene.hasWon()) throw new Error("doing nothing wins");
    while (!scene.hasWon()) {
      await scene.press("hint");
      const marked = () => scene.find(".f-hinted, .hinted");
      if (!(await appears(marked))) throw new Error(scene.find("[data-testid=scene-head]").textContent);
      let before;
      do {
        const { x, y, width, height } = marked().getBoundingClientRect();
        // A click is repeated only if the page has moved under the mouse.
        if (y === before) throw new Error(`a click on the marked move, at ${x} and ${y}, does nothing`);
        before = y;
        // The right end of a message would bring its answer, too.
        yield [[Math.round(x + width / 3), Math.round(y + height / 2)]];
        await rendered();
      } while (!(await appears(() => !marked())));
      afterMove();
    }
    // An ending plays by itself, in real time.
    for (const start = Date.now(); !scene.find("[data-testid=scene-done]"); await rendered())
      if (Date.now() - start > 10_000) throw new Error("the ending doesn't play to its end");
    afterMove();
  }

  /** Wins the puzzle of a lattice by clicking the moves that its hints mark. Calls `afterMove` in each position. */
  async function* climb(scene, afterMove = () => {}) {
    const words = () => scene.find("[data-testid=scene-head]").textContent;
    for (let move = 1; await scene.press("hint"); move++) {
      // A worker finds the move, and then computes its result.
      while (!scene.find(".hinted")) await rendered();
      afterMove();
      yield [new TaskSolver(scene).pointOn(".hinted")];
      for (
        const start = Date.now();
        !words().includes(`Move ${move}:`) && !words().includes("You did it");
        await rendered()
      )
        if (Date.now() - start > 10_000) throw new Error("a click on the marked move does nothing");
      afterMove();
    }
  }

  /** Replays the moves of a puzzle with its rule on, or with the book's code. Returns false if it has neither. */
  async function repair(scene) {
    const control = scene.find(".board-people [role=switch]") ?? scene.find("[data-testid=show-code]");
    control?.click();
    await rendered();
    return Boolean(control);
  }

  // ---- the layout

  /** Returns the controls and texts that reach out of the frame, or out of a part of it that hides them. */
  function outOfSight(scene) {
    const isOutside = (part, around) => {
      const [inner, outer] = [part.getBoundingClientRect(), around.getBoundingClientRect()];
      return (
        ["top", "left"].some((side) => inner[side] < outer[side] - 2) ||
        ["bottom", "right"].some((side) => inner[side] > outer[side] + 2)
      );
    };
    const boxes = [".scene", FRAME, ".scene-box", ".scene-words", ".scene-board > .board"];
    return scene
      .all("button, input:not([data-testid=scene-seek]), summary, .f-target, .scene-said p")
      .filter((part) => isShown(part) && !part.closest(`${SCROLLING}, .scene-board .scene-said`))
      .filter((part) => boxes.some((box) => isOutside(part, part.closest(box) ?? part)));
  }

  /** Returns what doesn't fit on the screen, what a listing lacks, and the texts that overlap or are cut off. */
  function flawsOf(scene) {
    // Labels may cross on their way.
    for (const animation of scene.element.shadowRoot.getAnimations()) animation.cancel();
    const flaws = outOfSight(scene).map((part) => `“${part.ariaLabel ?? part.textContent}” is out of sight`);
    const frame = scene.find(".root").getBoundingClientRect();
    // The row of links may be below the window.
    const excess = scene.find(FRAME).getBoundingClientRect().bottom - frame.top + barHeight() - innerHeight;
    if (excess > 0) flaws.push(`it is ${Math.ceil(excess)} px too high`);
    if (frame.left < 0 || frame.right > innerWidth) flaws.push("it is too wide");
    const panes = scene.all(".canvas, .bench-picture, kvs-editor").filter(isShown);
    const least = scene.find("[data-size=row]") ? ROW_MIN : PICTURE_MIN;
    for (const { clientHeight, className, localName } of panes)
      if (clientHeight < least) flaws.push(`its ${className || localName} is only ${clientHeight} px high`);
    for (const { scrollHeight, clientHeight, textContent } of scene
      .all(".scene-box:not(.scene-board) .scene-said")
      .filter(isShown))
      if (scrollHeight > clientHeight + 8) flaws.push(`“${textContent}” is cut off`);
    for (const { textContent } of scene.all("kvs-listing .lacking")) flaws.push(textContent);
    for (const picture of scene.all(".canvas > svg, .figure-box > svg, .board > svg, [data-testid=lattice] > svg")) {
      const whole = picture.getBoundingClientRect();
      const texts = [...picture.querySelectorAll("text")].filter((text) => text.textContent.trim()).map(inkOf);
      for (const [index, text] of texts.entries()) {
        const { words, left, right, top, bottom } = text;
        const isOutside = left < whole.left || right > whole.right || top < whole.top || bottom > whole.bottom;
        if (isOutside || /(?<!waits)…/.test(words)) flaws.push(`“${words}” is cut off`);
        for (const other of texts.slice(index + 1))
          if (left < other.right && other.left < right && top < other.bottom && other.top < bottom)
            flaws.push(`“${words}” overlaps “${other.words}”`);
      }
    }
    return flaws;
  }

  /** Returns the box of a text without the font's empty room around its letters. */
  function inkOf(text) {
    const { left, right, top, bottom, height } = text.getBoundingClientRect();
    const words = text.textContent.replace(/[\u2066-\u2069]/g, "");
    return { words, left: left + 1, right: right - 1, top: top + height / 5, bottom: bottom - height / 5 };
  }

  // ---- a schedule

  const isRequest = (statement) =>
    /^(\w+:|put|get|delete|mget|getall|begin|commit|abort|cas|add|read|txn|transfer)( |$)/.test(statement);

  /** Returns the controls of a schedule, and the statements of each of its solutions. */
  function parse(text) {
    const script = { buttons: [], dials: [], settings: {}, solutions: [] };
    let solution;
    for (const written of text.split("\n")) {
      const line = written
        .replace(/(^|\s)#(?!\d).*/, "")
        .replace(/\s+/g, " ")
        .trim();
      const button = /^button (?:"(.*?)" )?(.*)/.exec(line);
      const dial = /^dial ".*" (\S+) to (\S+?)(?: by (\S+?))?(?: from \S+)?: (.*)/.exec(line);
      const setting = /^setting (\S+) ".*" (\d+) to /.exec(line);
      if (button) script.buttons.push({ label: button[1], statements: button[2].split(/ ?; ?/) });
      else if (dial) script.dials.push({ from: +dial[1], to: +dial[2], by: +(dial[3] ?? 1), template: dial[4] });
      else if (setting) script.settings[setting[1]] = +setting[2];
      else if (line.startsWith("task ")) script.solutions.push((solution = []));
      else if (line.startsWith("fix ")) solution = undefined;
      else if (!/^((goal|done|ask|right|wrong|note|highlight|rule) |$)/.test(line)) solution?.push(line);
    }
    return script;
  }

  // ---- the tests

  /** Runs a check on each scene whose file has one of these words. Returns their number, and the findings. */
  async function* each(words, check) {
    const scenes = [...document.querySelectorAll("kvs-zoo[data-scene][src]")];
    const chosen = scenes.filter(({ src }) => words.some((word) => src.includes(word)));
    const findings = [];
    // One that loads above a chosen scene would move it.
    for (const element of scenes) if (!chosen.includes(element)) element.remove();
    for (const element of chosen) {
      try {
        for (const finding of (yield* check(element)) ?? []) findings.push(`${element.src}: ${finding}`);
      } catch (error) {
        findings.push(`${element.src}: ${error.message}`);
      }
      // It must not play on beside the next one.
      element.remove();
      yield [];
    }
    return [chosen.length, findings];
  }

  async function* solve(element) {
    const text = await (await fetch(element.src)).text();
    if (/^puzzle /m.test(text)) {
      const scene = await Scene.open(element);
      yield* followHints(scene);
      if ((await repair(scene)) && !(await appears(() => scene.find("[data-testid=scene-repelled]"))))
        throw new Error("the rule doesn't help");
      return;
    }
    if (/^break /m.test(text)) return yield* climb(await Scene.open(element));
    const script = parse(text);
    if (!script.solutions.length) return;
    const scene = await Scene.open(element);
    for (const solution of script.solutions) {
      await scene.readUpToTask();
      if (await watch(IDLE_MS, scene.hasWon, LONG_FRAME_MS)) throw new Error("doing nothing wins");
      await scene.press("again");
      await scene.readUpToTask();
      yield* new TaskSolver(scene).solve(script, solution);
      await scene.press("next");
    }
  }

  /** Plays a scene to its end. `check` is called at each stop. */
  async function* play(scene, check) {
    const isOpen = () => scene.phase() === "turn" && !scene.find("[data-success]");
    check();
    if (scene.find(".ending")) return;
    if (scene.find("[data-testid=replica]")) return yield* climb(scene, check);
    if (scene.find(".scene-board")) {
      yield* followHints(scene, check);
      if (await repair(scene)) check();
      return;
    }
    while (scene.find("[data-point]"))
      for (const button of ["show", "next"]) {
        check();
        await scene.press(button);
      }
    do {
      await scene.skip();
      check();
    } while ((await scene.press("answer")) || (await scene.press(isOpen() ? "show" : "next")));
  }

  async function* look(element) {
    const scene = await Scene.open(element);
    const flaws = new Set();
    const check = () => flawsOf(scene).forEach((flaw) => flaws.add(flaw));
    yield* play(scene, check);
    await scene.visit("[data-pane], .workbench > header > button", check);
    return flaws;
  }

  /** Looks at the failure that the test of a hole finds, or the search of a listing without its rules. */
  async function* fail(element) {
    const scene = await Scene.open(element);
    const flaws = new Set();
    const check = () => flawsOf(scene).forEach((flaw) => flaws.add(flaw));
    for (const { name } of scene.all("kvs-listing input")) await scene.visit(`[name=${name}]:checked`, check);
    await scene.visit("[data-testid=fix-it], [data-testid=scene-search]", check);
    await scene.visit("[data-testid=show-attack]", check);
    for (const end = Date.now() + 2 * PATIENCE_MS; !scene.find("[data-verdict=fails], [data-testid=failure] svg");) {
      if (Date.now() > end) throw new Error("nothing fails");
      await new Promise((done) => setTimeout(done, FRAME_MS));
      yield [];
    }
    check();
    await scene.visit("[data-testid=code-tab]", check);
    await scene.visit("[data-testid=suggestions]", check);
    await scene.visit("[data-pane], .bench-tabs > button", check);
    return flaws;
  }

  return {
    solve: (words) => each(words, solve),
    look: (words) => each(words, look),
    fail: (words) => each(words, fail),

    /** Returns after how many screens the first picture is half shown, and whether it plays in and out of sight. */
    async first() {
      const scene = await Scene.open(document.querySelector("kvs-zoo:not(details *)"));
      const { top, height } = scene.find(".scene-panes, .stage").getBoundingClientRect();
      const screensFromTop = (scrollY + top + height / 2) / innerHeight;
      if (!(await scene.press("show"))) await scene.press("answer");
      await watch(FRAME_MS);
      const playsInView = requested.size > 0;
      const room = document.querySelector("main").appendChild(document.createElement("div"));
      room.style.height = "300vh";
      room.scrollIntoView({ behavior: "instant", block: "end" });
      await observed();
      return { screensFromTop, playsInView, playsOutOfView: requested.size > 0 };
    },
  };
})();
