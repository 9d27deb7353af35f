// Builds and updates elements. Strings only ever become text nodes and attributes, never markup.

const HANDLERS = ['onclick', 'oninput', 'onchange', 'onsubmit', 'onscroll'];
const present = value => value !== false && value !== undefined && value !== null;
const nodesOf = children => children.flat(Infinity).filter(child => present(child) && child !== '')
  .map(child => child instanceof Node ? child : new Text(child));

function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (name === 'key' || name === 'opaque' || HANDLERS.includes(name)) element[name] = value;
    else if (present(value)) element.setAttribute(name, value);
  }
  element.append(...nodesOf(children));
  return element;
}

// h returns an element. The attribute key identifies it among its siblings; opaque keeps patch from its children.
export const h = (name, attributes = {}, ...children) => fill(document.createElement(name), attributes, children);

export const svg = (name, attributes = {}, ...children) =>
  fill(document.createElementNS('http://www.w3.org/2000/svg', name), attributes, children);

// patch makes the children of an element equal to others. It keeps the nodes that stay, and with them the focus, the
// selection, what was typed, and the position of a screen reader.
export function patch(parent, ...children) {
  const identity = node => `${node.nodeName} ${node.key ?? ''}`;
  const old = Map.groupBy(parent.childNodes, identity);
  const wanted = nodesOf(children).map(node => update(old.get(identity(node))?.shift(), node));
  for (const rest of old.values()) rest.forEach(node => node.remove());
  let next = parent.firstChild;
  for (const node of wanted) {
    if (node === next) next = next.nextSibling;
    else parent.insertBefore(node, next);
  }
}

function update(node, model) {
  if (!node) return model;
  if (node instanceof Text) {
    if (node.data !== model.data) node.data = model.data;
    return node;
  }
  for (const name of node.getAttributeNames()) if (!model.hasAttribute(name)) node.removeAttribute(name);
  for (const name of model.getAttributeNames()) {
    if (node.getAttribute(name) !== model.getAttribute(name)) node.setAttribute(name, model.getAttribute(name));
  }
  for (const name of HANDLERS) if (node[name] !== model[name]) node[name] = model[name];
  if (!model.opaque) patch(node, [...model.childNodes]);
  return node;
}
