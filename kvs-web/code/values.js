// The values of a step, beside the lines that have run in it.
import { Decoration, EditorView, WidgetType } from "@codemirror/view";
import { settable } from "./hole.js";

const span = (className, textContent = "") => Object.assign(document.createElement("span"), { className, textContent });

class Values extends WidgetType {
  constructor(values) {
    super();
    this.values = values;
  }

  eq(other) {
    return JSON.stringify(other.values) === JSON.stringify(this.values);
  }

  toDOM(view) {
    const all = span("values");
    for (const { kind, text, full } of this.values) {
      const value = all.appendChild(span(kind.toLowerCase(), text));
      if (!full) continue;
      value.title = full;
      value.onclick = () => {
        value.textContent = value.textContent === text ? full : text;
        view.requestMeasure();
      };
    }
    return all;
  }
}

const [decorations, setDecorations] = settable(Decoration.none, (old, { changes }) => old.map(changes));

export const withValues = [decorations, EditorView.decorations.from(decorations)];

/** Returns the effect that shows these `LineValues` of `kvs-interpreter`. */
export function showValues(doc, lines) {
  const all = [];
  for (const { line, has_run, values } of lines.filter(({ line }) => line >= 1 && line <= doc.lines)) {
    const { from, to } = doc.line(line);
    if (!has_run) all.push(Decoration.line({ class: "skipped" }).range(from));
    if (values.length > 0) all.push(Decoration.widget({ widget: new Values(values), side: 1 }).range(to));
  }
  return setDecorations.of(Decoration.set(all, true));
}

/** Returns the number of the line from which a screen shows the most values. Undefined if there are none. */
export function busiest(lines) {
  const SCREEN = 16;
  const numbers = lines.filter(({ values }) => values.length > 0).map(({ line }) => line);
  const shownFrom = (first) => numbers.filter((line) => first <= line && line < first + SCREEN).length;
  return numbers.toSorted((one, other) => shownFrom(other) - shownFrom(one) || one - other)[0];
}
