// Builds elements and patches the page with minimal changes, so that elements keep the focus and screen readers do not
// repeat unchanged text. Data becomes only text and attributes, never markup.

const SVG = 'http://www.w3.org/2000/svg';
/** The attributes whose values are functions. */
const HANDLERS = ['onclick', 'onsubmit'];

export const $ = id => document.getElementById(id);

/** Creates an HTML element. Null, undefined and false attributes are omitted. Children may be nested, null or strings. */
export function h(tag, attributes, ...children) {
  return populate(document.createElement(tag), attributes, children);
}

/** Creates an SVG element, with the same rules as h(). */
export function s(tag, attributes, ...children) {
  return populate(document.createElementNS(SVG, tag), attributes, children);
}

function populate(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (HANDLERS.includes(name)) {
      element[name] = value;
    } else if (isPresent(value)) {
      element.setAttribute(name, value === true ? '' : value);
    }
  }
  element.append(...children.flat(Infinity).filter(isPresent));
  return element;
}

function isPresent(value) {
  return value !== null && value !== undefined && value !== false;
}

/** Patches the children of an element to match the wanted ones. Children are matched by data-key or id. */
export function show(parent, ...wanted) {
  const holder = document.createDocumentFragment();
  holder.append(...wanted.flat(Infinity).filter(isPresent));
  const around = focusPath(parent);
  patchChildren(parent, holder);
  keepFocus(around);
}

/** Returns the focused element and its ancestors, innermost first. */
function focusPath(parent) {
  const around = [];
  for (let element = document.activeElement; parent.contains(element); element = element.parentElement) {
    around.push(element);
  }
  return around;
}

/** Moves the focus to the nearest remaining element if a button is replaced, as when Drain becomes Resume. */
function keepFocus(around) {
  const left = around.find(element => element.isConnected);
  if (left && document.activeElement !== around[0]) {
    const next = left === around[0] ? left : left.matches('td') && left.querySelector('button:last-of-type');
    if (!next) {
      left.tabIndex = -1;
    }
    (next || left).focus({ preventScroll: true });
  }
}

/** The command that had the focus when the page became old. */
let hiddenFocus = null;

/** Sets a class that marks the page as old and hides its commands. A command gets its focus back when it is visible again. */
export function markOld(className, isOld) {
  const page = document.documentElement;
  if (isOld && document.activeElement?.matches('[data-action]')) {
    hiddenFocus = document.activeElement;
  }
  page.classList.toggle(className, isOld);
  if (hiddenFocus && !page.matches('.old, .old-data')) {
    if (document.activeElement === document.body) {
      hiddenFocus.focus({ preventScroll: true });
    }
    hiddenFocus = null;
  }
}

function keyOf(node) {
  return node.dataset?.key ?? node.id;
}

function patchChildren(live, wanted) {
  const wantedKeys = new Set([...wanted.children].map(keyOf));
  const keyed = new Map();
  for (const child of [...live.children].filter(keyOf)) {
    if (wantedKeys.has(keyOf(child))) {
      keyed.set(keyOf(child), child);
    } else {
      // Otherwise the later children would be moved past this child, and a move clears the selected text.
      child.remove();
    }
  }
  let at = live.firstChild;
  for (const want of [...wanted.childNodes]) {
    const known = keyOf(want) ? keyed.get(keyOf(want)) : at && !keyOf(at) ? at : null;
    keyed.delete(keyOf(want));
    if (!known || known.nodeName !== want.nodeName) {
      live.insertBefore(want, at);
    } else if (known === at) {
      at = at.nextSibling;
      patch(known, want);
    } else {
      live.insertBefore(known, at);
      patch(known, want);
    }
  }
  while (at) {
    const next = at.nextSibling;
    at.remove();
    at = next;
  }
}

function patch(live, want) {
  if (live.nodeType !== Node.ELEMENT_NODE) {
    if (live.nodeValue !== want.nodeValue) {
      live.nodeValue = want.nodeValue;
    }
    return;
  }
  for (const { name, value } of [...want.attributes]) {
    if (live.getAttribute(name) !== value) {
      live.setAttribute(name, value);
    }
  }
  for (const { name } of [...live.attributes]) {
    // Preserve the user's state: open details and the focus.
    if (!want.hasAttribute(name) && name !== 'open' && name !== 'tabindex') {
      live.removeAttribute(name);
    }
  }
  HANDLERS.forEach(name => {
    live[name] = want[name];
  });
  patchChildren(live, want);
}
