// Draws the value of GET /v1/picture as SVG. The manager computes the layout; this file scales it and adds states.
// Roles and keys follow the listbox pattern of WAI-ARIA: the picture has the focus and names its active box.

const CELL_W = 9, CELL_H = 22, MARGIN = 14; // pixels at scale 1
const SMALLEST = 0.1, READABLE = 0.7, LARGEST_FIT = 2.5, LARGEST = 4, ZOOM_STEP = 1.25;
const FOLD_ABOVE = 200; // instances
const MOST_DOTS = 6; // states in a folded machine; the layout has room for as many
const MOST_NAMED = 3; // neighbours in a description
const URGENCY = ['failed', 'unknown', 'waiting', 'busy', 'off', 'ok'];
const DIRECTIONS = {ArrowUp: [0, -1], ArrowDown: [0, 1], ArrowLeft: [-1, 0], ArrowRight: [1, 0]};

const middleX = x => (x + 0.5) * CELL_W;
const middleY = y => (y + 0.5) * CELL_H;
const clamp = (value, low, high) => Math.min(Math.max(value, low), high);
const holds = (outer, inner) => inner === outer || inner.startsWith(outer + '/');
const byUrgency = (a, b) => URGENCY.indexOf(a.tone) - URGENCY.indexOf(b.tone);
const sizeOf = layout => [layout.width * CELL_W + 2 * MARGIN, layout.height * CELL_H + 2 * MARGIN];

// Reports whether a box is in a view, or at most a share of its size away.
const isNear = (box, {x, y, width, height}, share) => box.x < x + (1 + share) * width &&
  box.x + box.width > x - share * width && box.y < y + (1 + share) * height && box.y + box.height > y - share * height;

function fill(element, attributes, ...children) {
  for (const name in attributes) element.setAttribute(name, attributes[name]);
  element.append(...children);
  return element;
}

const html = (name, ...rest) => fill(document.createElement(name), ...rest);
const svg = (name, ...rest) => fill(document.createElementNS('http://www.w3.org/2000/svg', name), ...rest);

function drawWire(wire) {
  const path = optional => wire.segments.filter(s => Boolean(s.optional) === optional)
    .map(s => `M${middleX(s.from.x)} ${middleY(s.from.y)}L${middleX(s.to.x)} ${middleY(s.to.y)}`).join('');
  let ends = '';
  for (const end of wire.ends) {
    const at = `M${middleX(end.x)} ${middleY(end.y)}`;
    const [x, y] = {0: [0, -4], 90: [4, 0], 180: [0, 4], 270: [-4, 0]}[end.angle];
    if (end.exports) ends += `${at}l${-2 * x + y} ${-2 * y - x}l${-2 * y} ${2 * x}z`;
    if (end.imports) ends += `${at}m-3 0a3 3 0 0 0 6 0a3 3 0 0 0 -6 0`;
  }
  for (const {x, y} of wire.joints ?? []) ends += `M${middleX(x) - 3} ${middleY(y)}a3 3 0 0 0 6 0a3 3 0 0 0 -6 0`;
  return svg('g', {class: 'picture-wire'}, svg('title', {}, (wire.prefixes ?? []).join(', ')),
    svg('path', {d: path(false)}), svg('path', {d: path(true), class: 'picture-optional'}),
    svg('path', {d: ends, class: 'picture-ends'}));
}

// Returns the shapes of a box. inner are the states of its hidden instances, the most urgent first.
function drawBox(box, state, inner, text) {
  const x = middleX(box.x), y = middleY(box.y), width = (box.width - 1) * CELL_W, height = (box.height - 1) * CELL_H;
  const left = box.nameAt.x * CELL_W, line = middleY(box.nameAt.y), mark = middleX(box.stateAt.x) - 1;
  const shapes = [svg('rect', {class: 'picture-frame', x, y, width, height, rx: 7})];
  if (box.nameAt.y === box.y) { // the name is on the border
    const plate = {x: left - 6, y: line - 9, width: mark - left + 16, height: 19, rx: 6};
    shapes.push(svg('rect', {class: 'picture-plate', ...plate}));
  }
  shapes.push(svg('text', {class: 'picture-name', x: left, y: line}, box.name),
    svg('text', {class: 'picture-symbol', 'data-tone': state.tone, x: mark, y: line - 1}, state.symbol));
  const dots = inner.slice(0, MOST_DOTS), below = line + CELL_H;
  dots.forEach((dot, i) => shapes.push(
    svg('text', {class: 'picture-dot', 'data-tone': dot.tone, x: left + middleX(i), y: below}, dot.symbol)));
  if (dots.length) {
    const at = {x: left + (dots.length + 1) * CELL_W, y: below};
    shapes.push(svg('text', {class: 'picture-note', ...at}, `${inner.length} ${text('inside')}`));
  }
  if (state.tag) shapes.push(svg('text', {class: 'picture-tag', x: x + width - 8, y: y + height}, state.tag));
  return shapes;
}

function drawLabel(label, text) {
  const words = new Map([['users', text('users')], ['runs on', text('runs on')], ['(job)', text('(job)')],
    ['(external)', text('(external)')], ['(empty machine)', text('(empty machine)')], ['uses', text('uses')]]);
  return svg('text', {class: 'picture-label', x: label.x * CELL_W, y: middleY(label.y)},
    words.get(label.text) ?? label.text);
}

// Returns the shapes of a service with the states of its copies, the most urgent first. A job has no frame.
function drawService(box, states) {
  const x = middleX(box.x), y = middleY(box.y), width = (box.width - 1) * CELL_W, height = (box.height - 1) * CELL_H;
  const line = middleY(box.nameAt.y), tags = new Set(states.map(state => state.tag).filter(Boolean));
  return [svg('rect', {class: 'picture-frame', x, y, width, height, rx: 7}),
    svg('text', {class: 'picture-name', x: box.nameAt.x * CELL_W, y: line}, box.name),
    ...states.slice(0, box.states).map(({tone, symbol}, i) =>
      svg('text', {class: 'picture-dot', 'data-tone': tone, x: middleX(box.stateAt.x + i), y: line}, symbol)),
    ...tags.size ? [svg('text', {class: 'picture-tag', x: x + width - 8, y: y + height}, [...tags].join(', '))] : []];
}

// Returns the nearest box in a direction, as Picture.Next of diagram does: up and down also lead into boxes.
function neighbour(boxes, a, [dx, dy]) {
  const apart = (from, length, other, otherLength) => Math.max(other - from - length, from - other - otherLength, 0);
  const depthOf = box => box.path.split('/').length;
  let best = a, least = Infinity;
  for (const b of boxes) {
    const rows = b.nameAt.y - a.nameAt.y;
    const way = dy ? rows * dy - 1 : dx > 0 ? b.x - a.x - a.width : a.x - b.x - b.width;
    if (way < 0) continue;
    const depth = Math.abs(depthOf(a) - depthOf(b));
    const cost = dy ? 2 * way + 4 * apart(a.x, a.width, b.x, b.width) + depth
      : way + 6 * apart(a.y, a.height, b.y, b.height) + 3 * depth + Math.abs(rows);
    if (cost < least) [best, least] = [b, cost];
  }
  return best;
}

class Picture {
  layouts = null; // until they are loaded
  services = []; // the layouts with one box for each service
  unfolded = false; // the user asked for the instances
  layout = null; // the one that is shown
  boxOf = new Map(); // by path, also of hidden instances
  drawn = new Map(); // box -> {element, look}; only boxes near the window are drawn
  states = new Map();
  selected = '';
  active = ''; // where the keys are
  scale = 1;
  zoomed = false; // the user chose the scale
  folded = null; // the choice of the user

  constructor(container, {onSelect, text}) {
    Object.assign(this, {onSelect, text});
    this.boxLayer = svg('g', {role: 'none'});
    this.wireLayer = svg('g', {'aria-hidden': true});
    this.sheet = svg('svg', {role: 'none', width: 0, height: 0}, this.boxLayer, this.wireLayer);
    this.window = html('div', {
      class: 'picture-window', role: 'listbox', tabindex: 0, 'aria-label': text('Picture of the instances'),
    }, this.sheet);
    this.caption = html('p', {class: 'picture-caption', id: 'picture-caption'});
    const button = (label, onclick, symbol = label) =>
      Object.assign(html('button', {type: 'button', 'aria-label': label}, symbol), {onclick});
    this.problemButton = button(text('Next problem'), () => this.nextProblem());
    this.problemButton.hidden = true;
    this.foldButton = button(text('Machines only'), () => this.fold());
    this.unfoldButton = button(text('Unfold'), () => this.unfold());
    this.tools = html('div', {class: 'picture-tools', hidden: ''}, this.problemButton,
      this.unfoldButton, this.foldButton,
      button(text('Zoom out'), () => this.zoom(1 / ZOOM_STEP), '−'),
      button(text('Zoom in'), () => this.zoom(ZOOM_STEP), '+'), button(text('Fit'), () => this.fit()));
    container.append(html('div', {class: 'picture-root'}, this.window,
      html('div', {class: 'picture-bar'}, this.caption, this.tools)));
    this.window.addEventListener('keydown', event => this.press(event));
    this.window.addEventListener('scroll', () => this.paint());
    this.window.addEventListener('focus', () => {
      if (this.layout && this.window.matches(':focus-visible')) this.activate(this.activeBox().path);
    });
    this.followMouse();
    this.followFingers();
    new ResizeObserver(() => requestAnimationFrame(() => this.arrange())).observe(this.window, {box: 'border-box'});
  }

  followMouse() {
    let dragged = 0; // pixels
    this.sheet.addEventListener('pointerdown', () => { dragged = 0; });
    this.sheet.addEventListener('pointermove', event => {
      if (event.pointerType !== 'mouse' || event.buttons !== 1) return;
      dragged += Math.hypot(event.movementX, event.movementY);
      this.window.scrollBy(-event.movementX, -event.movementY);
    });
    this.sheet.addEventListener('click', event => {
      const path = event.target.closest('.picture-box')?.dataset.path;
      if (path && dragged < 6) this.choose(this.speaker(this.boxOf.get(path)));
      dragged = 0;
    });
    this.sheet.addEventListener('dblclick', () => this.services.includes(this.layout) && this.unfold());
    this.window.addEventListener('wheel', event => {
      if (!event.ctrlKey) return; // a pinch on a touchpad has it too
      event.preventDefault();
      this.zoom(clamp(Math.exp(-event.deltaY / 100), 1 / ZOOM_STEP, ZOOM_STEP), [event.clientX, event.clientY]);
    }, {passive: false});
  }

  // Two fingers zoom. One finger scrolls, which the browser does.
  followFingers() {
    let last = 0;
    const pinch = event => {
      if (event.touches.length !== 2) return;
      if (event.cancelable) event.preventDefault();
      const [a, b] = event.touches, distance = Math.hypot(a.clientX - b.clientX, a.clientY - b.clientY);
      if (event.type === 'touchmove' && last) {
        this.zoom(distance / last, [(a.clientX + b.clientX) / 2, (a.clientY + b.clientY) / 2]);
      }
      last = distance;
    };
    for (const type of ['touchstart', 'touchmove']) this.window.addEventListener(type, pinch, {passive: false});
  }

  press(event) {
    if (!this.layout || event.ctrlKey || event.metaKey || event.altKey) return;
    const {boxes} = this.layout, box = this.activeBox(), {key} = event;
    if (DIRECTIONS[key]) this.activate(neighbour(boxes, box, DIRECTIONS[key]).path);
    else if (key === 'Home' || key === 'End') this.activate(boxes.at(key === 'Home' ? 0 : -1).path);
    else if (key === 'Enter' || key === ' ') this.choose(this.speaker(box));
    else if (key === '+' || key === '-') this.zoom(key === '+' ? ZOOM_STEP : 1 / ZOOM_STEP);
    else if (key === '0') this.fit();
    else return;
    event.preventDefault();
  }

  activeBox() { return this.boxOf.get(this.active) ?? this.layout.boxes[0]; }

  stateOf(path) { return this.states.get(path) ?? {tone: 'unknown', symbol: '?', label: this.text('unknown')}; }

  mostUrgent(paths) { return paths.reduce((a, b) => byUrgency(this.stateOf(b), this.stateOf(a)) < 0 ? b : a); }

  // Returns the instance that stands for a box.
  speaker(box) { return box.copies ? this.mostUrgent(box.copies.flat()) : box.path; }

  // Returns the states of the copies or of the hidden instances of a box, the most urgent first.
  statesIn(box) {
    const paths = box.copies?.map(copy => this.mostUrgent(copy)) ?? box.hidden ?? [];
    return paths.map(path => this.stateOf(path)).sort(byUrgency);
  }

  setLayout(picture) {
    this.services = picture.services ?? [];
    this.layouts = picture.layouts;
    this.arrange();
  }

  setStates(states) {
    this.states = states;
    this.problemButton.hidden = this.problems().length === 0;
    this.paint();
    this.describe();
  }

  select(path) {
    if (path === this.selected) return;
    this.selected = path;
    this.activate(path);
  }

  choose(path) {
    this.selected = path;
    this.activate(path);
    this.onSelect(path);
  }

  activate(path) {
    this.active = path;
    this.reveal();
    this.paint();
    this.describe();
  }

  // Returns the paths of the instances that failed, then those that wait.
  problems() {
    const found = {failed: [], waiting: []};
    for (const [path, state] of this.states) found[state.tone]?.push(path);
    return found.failed.concat(found.waiting);
  }

  nextProblem() {
    const paths = this.problems();
    this.choose(paths[(paths.indexOf(this.selected) + 1) % paths.length]);
  }

  fold() {
    this.folded = !this.layout.folded;
    this.fit();
  }

  unfold() {
    this.unfolded = !this.unfolded;
    this.fit();
  }

  fit() {
    this.zoomed = false;
    this.arrange();
    this.activate(this.active);
  }

  // Shows the layout that suits the window best: whole if it is readable then, otherwise as wide as the window.
  arrange() {
    const {offsetWidth, offsetHeight} = this.window;
    if (!this.layouts || !offsetWidth) return; // a hidden window is resized when it appears
    const scrollBar = 16, wide = l => (offsetWidth - scrollBar) / sizeOf(l)[0];
    const whole = l => Math.min(wide(l), (offsetHeight - 2) / sizeOf(l)[1], LARGEST_FIT);
    const rating = l => whole(l) * Math.min(1, wide(l) / READABLE) ** 2;
    const folded = this.folded ?? this.layouts.some(l => l.boxes.length > FOLD_ABOVE);
    const offered = this.services.length && !this.unfolded ? [...this.services]
      : this.layouts.filter(l => Boolean(l.folded) === folded);
    const [best] = offered.sort((a, b) => rating(b) - rating(a));
    const known = this.boxOf.has(this.active);
    if (best !== this.layout) this.show(best);
    if (best && !this.zoomed) this.scale = whole(best) >= READABLE ? whole(best) : clamp(wide(best), READABLE, 1);
    this.resize();
    if (!known) this.reveal();
    const view = this.visible(); // the corners of a large picture may be empty
    if (best && !best.boxes.some(box => isNear(box, view, 0))) this.reveal(this.activeBox());
    this.paint();
    this.describe();
  }

  show(layout) {
    this.layout = layout;
    this.boxOf.clear();
    this.drawn.clear();
    for (const box of layout?.boxes ?? []) {
      for (const path of [box.path, ...box.hidden ?? []]) this.boxOf.set(path, box);
    }
    this.boxLayer.replaceChildren();
    this.wireLayer.replaceChildren(...(layout?.wires ?? []).map(drawWire),
      ...(layout?.labels ?? []).map(label => drawLabel(label, this.text)));
    this.unfoldButton.hidden = this.services.length === 0;
    this.unfoldButton.setAttribute('aria-pressed', this.unfolded);
    this.foldButton.hidden = this.services.includes(layout);
    this.tools.hidden = !layout;
    this.foldButton.setAttribute('aria-pressed', Boolean(layout?.folded));
  }

  resize() {
    const [width, height] = this.layout ? sizeOf(this.layout) : [0, 0];
    fill(this.sheet, {
      viewBox: `${-MARGIN} ${-MARGIN} ${width} ${height}`, width: width * this.scale, height: height * this.scale,
    });
  }

  // Changes the scale. A point of the screen stays where it is: the middle of the window by default.
  zoom(factor, around) {
    const view = this.window.getBoundingClientRect(), before = this.sheet.getBoundingClientRect(), old = this.scale;
    const [x, y] = around ?? [view.x + view.width / 2, view.y + view.height / 2];
    this.scale = clamp(old * factor, SMALLEST, LARGEST);
    this.zoomed = true;
    this.resize();
    const after = this.sheet.getBoundingClientRect(), grown = this.scale / old;
    this.window.scrollBy(after.x + (x - before.x) * grown - x, after.y + (y - before.y) * grown - y);
    this.paint();
  }

  // Returns the cells that the window shows.
  visible() {
    const view = this.window.getBoundingClientRect(), sheet = this.sheet.getBoundingClientRect(), {scale} = this;
    return {
      x: ((view.x - sheet.x) / scale - MARGIN) / CELL_W, width: this.window.clientWidth / scale / CELL_W,
      y: ((view.y - sheet.y) / scale - MARGIN) / CELL_H, height: this.window.clientHeight / scale / CELL_H,
    };
  }

  // Scrolls a box to the middle unless it is visible; to its name if it is larger than the window.
  reveal(box = this.boxOf.get(this.active)) {
    if (!box) return;
    const view = this.visible();
    const way = (offset, excess) => offset >= 0 && offset + excess <= 0 ? 0 : offset + Math.min(excess / 2, -1);
    this.window.scrollBy(way(box.x - view.x, box.width - view.width) * CELL_W * this.scale,
      way(box.y - view.y, box.height - view.height) * CELL_H * this.scale);
  }

  // Draws the boxes in and near the window, and removes the others. A small picture is drawn whole.
  paint() {
    const boxes = this.layout?.boxes ?? [], active = this.boxOf.get(this.active);
    const view = boxes.length > FOLD_ABOVE && this.visible();
    let before = null;
    boxes.forEach((box, i) => {
      if (view && box !== active && !isNear(box, view, 0.2)) {
        this.drawn.get(box)?.element.remove();
        this.drawn.delete(box);
        return;
      }
      if (!this.drawn.has(box)) {
        const element = svg('g', {
          class: box.path.lastIndexOf('/') ? 'picture-box' : 'picture-box picture-outer', id: `picture-box-${i}`,
          role: 'option', 'data-path': box.path, 'aria-posinset': i + 1, 'aria-setsize': boxes.length,
        });
        this.boxLayer.insertBefore(element, before ? before.nextSibling : this.boxLayer.firstChild);
        this.drawn.set(box, {element});
      }
      before = this.update(box, box === active);
    });
    if (active) this.window.setAttribute('aria-activedescendant', this.drawn.get(active).element.id);
    else this.window.removeAttribute('aria-activedescendant');
  }

  // Brings the element of a box up to date, and returns it.
  update(box, active) {
    const drawn = this.drawn.get(box), {element} = drawn, state = this.stateOf(box.path);
    const inner = this.statesIn(box);
    const look = JSON.stringify([state, inner]), selected = String(box === this.boxOf.get(this.selected));
    if (look !== drawn.look) {
      drawn.look = look;
      const name = this.nameOf(box);
      fill(element, {'aria-label': name, 'data-tone': [state, ...inner].sort(byUrgency)[0].tone});
      element.replaceChildren(svg('title', {}, name),
        ...box.copies ? drawService(box, inner) : drawBox(box, state, inner, this.text));
    }
    if (element.getAttribute('aria-selected') !== selected) element.setAttribute('aria-selected', selected);
    element.classList.toggle('picture-active', active);
    if (active) element.setAttribute('aria-describedby', this.caption.id);
    else element.removeAttribute('aria-describedby');
    return element;
  }

  // Returns an instance with its state in words, and how many hidden ones are in each state.
  nameOf(box) {
    const {path} = box, {label, tag} = this.stateOf(path), counts = new Map();
    for (const state of this.statesIn(box)) {
      counts.set(state.label, 1 + (counts.get(state.label) ?? 0));
    }
    const inner = [...counts].map(([word, count]) => `${count} × ${word}`).join(', ');
    if (box.copies) return `${box.name}, ${box.copies.length > 1 ? inner : [...counts.keys()]}`;
    return [path, label, tag, inner && `${this.text('inside')} ${inner}`].filter(Boolean).join(', ');
  }

  // Highlights the wires of the active box, and says below the picture where they lead.
  describe() {
    const {text} = this, box = this.boxOf.get(this.active), needs = new Set(), users = new Set();
    const boxAt = end => this.layout.boxes[end.box], pathOf = end => box.copies ? boxAt(end).name : boxAt(end).path;
    const inside = end => box.copies ? boxAt(end) === box : holds(box.path, pathOf(end));
    this.layout?.wires?.forEach((wire, i) => {
      const own = box ? wire.ends.filter(inside) : [];
      this.wireLayer.children[i].classList.toggle('picture-lit', own.length > 0);
      const imports = own.some(end => end.imports), exports = own.some(end => end.exports);
      for (const end of own.length ? wire.ends.filter(other => !inside(other)) : []) {
        if (imports && end.exports) needs.add(pathOf(end));
        if (exports && end.imports) users.add(pathOf(end));
      }
    });
    const list = (verb, paths) => paths.size && `${verb} ${[...paths].slice(0, MOST_NAMED).join(', ')}` +
      (paths.size > MOST_NAMED ? ` (+${paths.size - MOST_NAMED})` : '');
    let parts = [];
    if (box) parts = [this.nameOf(box), list(text('needs'), needs), list(text('needed by'), users)];
    else if (this.layout) parts = [text('Arrows lead to what an instance needs. Dashed arrows are optional.')];
    else if (this.layouts?.length === 0) parts = [text('There are no instances.')];
    const caption = parts.filter(Boolean).join(' · ');
    if (caption !== this.caption.textContent) this.caption.textContent = caption;
  }
}

// Adds a picture to an element, and returns it with setLayout(value of the route), select(path) and
// setStates(Map of path -> {tone, symbol, label, tag}). The optional tag is a short remark, such as "new".
// options.onSelect(path) reports the choice of the user; options.text(english) translates.
export const createPicture = (container, options) => new Picture(container, options);
