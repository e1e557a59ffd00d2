// Lets a browser translate the playground while it runs.
//
// A translator replaces text nodes with <font> elements. Yew still holds the original nodes: it would change texts that
// are no longer shown, and crash when it inserts a node before one. So as soon as Yew touches a translated element,
// that element gets its original children back, and the translator then translates them anew.

/** The methods with which Yew changes the children of an element. */
const CHILD_METHODS = ["appendChild", "insertBefore", "removeChild"];

/** Keeps the texts below `root` working and current if they are translated. */
export function allowTranslation(root) {
  const observer = new MutationObserver((records) => {
    const isTranslation = records.some(({ addedNodes }) => [...addedNodes].some(({ nodeName }) => nodeName === "FONT"));
    if (!isTranslation) return;
    for (const parent of new Set(records.map(({ target }) => target))) {
      const isGuarded = Object.hasOwn(parent, CHILD_METHODS[0]);
      if (!isGuarded) restoreOnUse(parent, childrenBefore(parent, records));
    }
  });
  observer.observe(root, { childList: true, subtree: true });
}

/** Returns the children that `parent` had before these mutations. */
function childrenBefore(parent, records) {
  let children = [...parent.childNodes];
  for (const { target, addedNodes, removedNodes, nextSibling } of records.toReversed()) {
    if (target !== parent) continue;
    children = children.filter((child) => ![...addedNodes].includes(child));
    children.splice(nextSibling ? children.indexOf(nextSibling) : children.length, 0, ...removedNodes);
  }
  return children;
}

/** Gives `parent` these children back when one of their texts changes, or right before its children are changed. */
function restoreOnUse(parent, children) {
  const textObserver = new MutationObserver(restore);
  for (const child of children) textObserver.observe(child, { characterData: true });
  for (const method of CHILD_METHODS) {
    parent[method] = (...nodes) => {
      restore();
      return parent[method](...nodes);
    };
  }

  function restore() {
    textObserver.disconnect();
    for (const method of CHILD_METHODS) delete parent[method];
    for (const child of [...parent.childNodes]) {
      if (!children.includes(child)) child.remove();
    }
    // A child that is in its place isn't moved, because it would lose the focus.
    for (const [index, child] of children.entries()) {
      const present = parent.childNodes[index] ?? null;
      if (present !== child) parent.insertBefore(child, present);
    }
  }
}
