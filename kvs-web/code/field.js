// A helper for keeping values in the state of a CodeMirror editor.
import { StateEffect, StateField } from "@codemirror/state";

/**
 * Returns a state field, and the effect that sets its value. In a transaction without that effect, the field becomes
 * `map(value, transaction)`, which lets positions follow an edit.
 */
export function settableField(initial, map = (value) => value) {
  const setValue = StateEffect.define();
  const field = StateField.define({
    create: () => initial,
    update(value, transaction) {
      const effect = transaction.effects.find((candidate) => candidate.is(setValue));
      return effect?.value ?? map(value, transaction);
    },
  });
  return [field, setValue];
}
