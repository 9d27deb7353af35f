// What the page knows. Modules change it, then call redraw.

export const state = {
  session: null, // name, role and application, once the manager has confirmed them
  route: {}, // the fields of the fragment
  connection: 'connecting', // or live, lost, refused
  heard: null, // when the last update came
  refusal: null, // the error that has ended the updates
  summary: null,
  rows: new Map(), // by path
  entries: [],
  layout: null, // {value} or {error}, like the next one
  page: null,
  notice: null, // {text, bad}
};

let draw, due = false;

export function onRedraw(callback) { draw = callback; }

// redraw draws the page before the next frame.
export function redraw() {
  if (due) return;
  due = true;
  requestAnimationFrame(() => {
    due = false;
    draw();
  });
}

export function notify(text, bad = false) {
  state.notice = text ? {text, bad} : null;
  redraw();
}

// encode returns a query with the fields that have a value.
export const encode = fields => String(new URLSearchParams(Object.entries(fields).filter(([, value]) => value)));

// href returns the address of the current view with other fields.
export const href = fields => '#' + encode({...state.route, ...fields});

// stored has the session and the preferences. If the browser forbids storage, they last until the page is left.
export const stored = (() => {
  try {
    return localStorage ?? {};
  } catch {
    return {};
  }
})();

// appTitle returns the display name of the application, once the manager has sent it.
export const appTitle = () => state.route.app && (state.summary?.title ?? state.route.app);
