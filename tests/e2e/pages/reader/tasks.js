// Solves the task of a scene with the mouse.
import { barHeight } from "./scene.js";
import { isRequest } from "./schedule.js";

const { PATIENCE_MS, FRAME_MS, rendered, watch } = window.clock;

/** The time between two clicks. */
const PAUSE_MS = 2_000;
/** Where a reader would try to click, as shares of a length, from the middle outward. */
const AIMS = [0.5, 0.35, 0.65, 0.2, 0.8];

/** Scrolls to a part of a scene that is higher than the window. */
function bringIntoView(element) {
  const { top, bottom } = element.getBoundingClientRect();
  if (top < barHeight() || bottom > innerHeight) element.scrollIntoView({ behavior: "instant", block: "center" });
}

function pointsWithin(element) {
  const { x, y, width, height } = element.getBoundingClientRect();
  return AIMS.flatMap((right) => AIMS.map((down) => [x + right * width, y + down * height]));
}

function pointsAlong(path) {
  const pointAt = (share) => path.getPointAtLength(share * path.getTotalLength());
  return AIMS.map((share) => pointAt(share).matrixTransform(path.getScreenCTM())).map(({ x, y }) => [x, y]);
}

/** Carries out the solution of a task with the mouse. */
export class TaskSolver {
  constructor(scene) {
    this.scene = scene;
  }

  /** Returns a point at which a click hits an element. Messages may cover its middle. */
  pointOn(selector) {
    const target = typeof selector === "string" ? this.scene.find(selector) : selector;
    if (!target) throw new Error(`there is no ${selector} to click`);
    bringIntoView(target);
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
    bringIntoView(slider);
    const { x, y, width, height } = slider.getBoundingClientRect();
    // The thumb is 16 pixels wide.
    yield [[x + 8 + ((width - 16) * position) / slider.max, y + height / 2]];
    await rendered();
    if (+slider.value !== position) throw new Error(`the slider is at ${slider.value}, not at ${position}`);
  }

  /** Whether a drag from a point draws a wall. One from a card may mean a link. */
  isGround(point) {
    const element = this.scene.element.shadowRoot.elementFromPoint(...point);
    return Boolean(element?.closest(".cluster")) && !element.closest("[role=button]:not(.link)");
  }

  /** Returns a stroke between two groups of nodes, if a straight line divides them. */
  strokeBetween(groups) {
    bringIntoView(this.scene.find(".canvas"));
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
      if (gap <= best.gap) continue;
      const at = (way) => [x - way * sin, y + way * cos];
      const start = [-50, -70, -90, -120, -150].find((way) => this.isGround(at(way)));
      if (start) best = { gap, stroke: [start, 0, 80].map(at) };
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
    for (let waited = 0; waited < PATIENCE_MS / 2 && !this.scene.hasWon() && !holds(); waited += 500) await watch(500);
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
        throw new Error(`${solution[index]}: ${error.message}`, { cause: error });
      }
    }
    if (await watch(PATIENCE_MS, this.scene.hasWon)) return;
    const last = this.scene.element.run.history().slice(-3);
    const outcomes = last.map(({ client, operation, outcome }) => `${client}: ${operation} → ${outcome}`);
    const cuts = this.scene.all(".link.cut").map(({ dataset }) => dataset.link);
    throw new Error(`the clicks don't win: ${outcomes.join("; ")}; cut are: ${cuts.join(", ")}`);
  }
}
