// Keeps the state current. Browsers allow six connections to a host, so a tab has one stream, and a hidden tab none.

import {request, routeOf, values} from './api.js';
import {redraw, state} from './state.js';
import {locale} from './text.js';

const SILENCE = 6000; // ms without data after which the connection counts as lost: three heartbeats
const FIRST_RETRY = 500, LAST_RETRY = 4000;
const RELOAD_PAUSE = 250; // between two requests for one resource
const LIVE_PAGES = ['applications', 'instance', 'rollout', 'rules']; // the others may ask a cloud

export const sleep = ms => new Promise(resolve => setTimeout(resolve, ms));

// Resource loads one field of the state, with one request at a time.
class Resource {
  constructor(field, route) { Object.assign(this, {field, route}); }

  // select says what to load; nothing without a query.
  select(app, query) {
    const key = JSON.stringify([app, query]);
    if (key === this.key) return;
    Object.assign(this, {key, app, query});
    state[this.field] = null;
    this.cancel();
    this.load();
  }

  cancel() {
    this.running?.abort();
    this.running = null;
  }

  async load() {
    this.outdated = true;
    if (this.running || !this.query) return;
    const {signal} = this.running = new AbortController();
    while (this.outdated) {
      this.outdated = false;
      const result = await request(routeOf(this.app, this.route), {query: this.query, signal})
        .then(value => ({value, at: new Date()}), error => ({error}));
      if (signal.aborted) return;
      state[this.field] = result;
      redraw();
      await sleep(RELOAD_PAUSE);
      if (signal.aborted) return;
    }
    this.running = null;
  }
}

const page = new Resource('page', 'console/page'), layout = new Resource('layout', 'picture');
let followed = {}, stream = null;

export const isLivePage = () => LIVE_PAGES.includes(page.query?.view);

export function reloadPage() {
  if (!isLivePage()) state.page = null;
  page.load();
  redraw();
}

// connect follows what a view needs: {app, journal, page, layout}, the last three as queries. null ends all requests.
export function connect(needs) {
  const {app, journal} = needs ?? {}, query = {...journal, ...locale()};
  const key = needs && JSON.stringify([app, query]);
  if (app !== followed.app || !needs) Object.assign(state, {summary: null, rows: new Map(), heard: null});
  if (key !== followed.key) state.entries = [];
  if (key !== followed.key || document.hidden) {
    stream?.abort();
    stream = null;
    if (state.connection !== 'lost') state.connection = 'connecting';
  }
  followed = {app, key};
  if (needs && !stream && !document.hidden) follow(app, query, (stream = new AbortController()).signal);
  page.select(app, needs?.page && {...needs.page, ...locale()});
  layout.select(app, needs?.layout);
}

async function follow(app, query, signal) {
  for (let pause = FIRST_RETRY; !signal.aborted; pause = Math.min(2 * pause, LAST_RETRY)) {
    const error = await read(app, query, signal).catch(error => error);
    if (signal.aborted) return;
    if (state.connection === 'live') pause = FIRST_RETRY;
    state.refusal = error?.status >= 400 && error.status < 500 ? error : null;
    state.connection = state.refusal ? 'refused' : 'lost';
    if (state.refusal) state.entries = []; // another application may get the name
    page.cancel(); // their connections may be dead too
    layout.cancel();
    redraw();
    await sleep(pause);
  }
}

// read applies the updates of one response. It begins with all states, and with the entries after the last known one.
async function read(app, query, signal) {
  const silent = new AbortController();
  let timer;
  const onData = () => {
    clearTimeout(timer);
    timer = setTimeout(() => silent.abort(), SILENCE);
  };
  onData();
  const updates = values(routeOf(app, 'console/updates'), {
    query: {...query, after: state.entries.at(-1)?.seq}, signal: AbortSignal.any([signal, silent.signal]), onData,
  });
  for await (const update of updates) if (!signal.aborted) apply(update, query.limit);
}

function apply(update, limit) {
  const regained = state.connection !== 'live' && state.connection !== 'connecting';
  if (regained || isLivePage() || state.page?.error?.code === 'network') reloadPage();
  if (update.model || state.layout?.error?.code === 'network') layout.load();
  Object.assign(state, {connection: 'live', heard: new Date(), summary: update.summary ?? state.summary});
  if (update.all) state.rows.clear();
  for (const row of update.rows ?? []) state.rows.set(row.path, row);
  if (update.entries) state.entries = state.entries.concat(update.entries).slice(-limit);
  redraw();
}
