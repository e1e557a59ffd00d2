// An editor extension that shows what one step of the simulation did: each line's values appear beside it, and lines
// that didn't run are dimmed.
import { Decoration, EditorView, WidgetType } from "@codemirror/view";
import { createElement } from "../dom.js";
import { settableField } from "./field.js";

/** Roughly how many lines the editor shows at once. */
const VISIBLE_LINES = 16;

/** The values beside one line. A click on a shortened value toggles its full text. */
class ValuesWidget extends WidgetType {
  constructor(values) {
    super();
    this.values = values;
  }

  eq(other) {
    return JSON.stringify(other.values) === JSON.stringify(this.values);
  }

  toDOM(view) {
    const container = createElement("span", { className: "values" });
    for (const { kind, text, full } of this.values) {
      const value = createElement("span", { className: kind.toLowerCase(), textContent: text });
      container.append(value);
      if (!full) continue;

      value.title = full;
      value.onclick = () => {
        value.textContent = value.textContent === text ? full : text;
        view.requestMeasure();
      };
    }
    return container;
  }
}

const [decorations, setDecorations] = settableField(Decoration.none, (old, { changes }) => old.map(changes));

export const withValues = [decorations, EditorView.decorations.from(decorations)];

/** Returns the effect that shows these values. Each of the `lines` is a `LineValues` from the crate kvs-interpreter. */
export function showValues(doc, lines) {
  const ranges = [];
  for (const { line, has_run, values } of lines) {
    if (line < 1 || line > doc.lines) continue;
    const { from, to } = doc.line(line);
    if (!has_run) ranges.push(Decoration.line({ class: "skipped" }).range(from));
    if (values.length > 0) ranges.push(Decoration.widget({ widget: new ValuesWidget(values), side: 1 }).range(to));
  }
  return setDecorations.of(Decoration.set(ranges, true));
}

/** Returns the line to scroll to so that the most lines with values are visible, or undefined if no line has any. */
export function bestLineForValues(lines) {
  const numbers = lines.filter(({ values }) => values.length > 0).map(({ line }) => line);
  const countFrom = (first) => numbers.filter((line) => first <= line && line < first + VISIBLE_LINES).length;
  // In a tie, the earlier line wins.
  numbers.sort((left, right) => countFrom(right) - countFrom(left) || left - right);
  return numbers[0];
}
