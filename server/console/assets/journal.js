// The timeline and the logs: lists that grow at their end.

import {badge, placeholder} from './cards.js';
import {h} from './dom.js';
import {href, redraw, state} from './state.js';
import {language, text, time} from './text.js';

const FEWEST = 500, MOST = 8000; // entries, as in api.ConsoleQuery
let following = true, scrolled = 0;

// journalQuery returns the journal that the address selects.
export function journalQuery() {
  const {view, path, actions, limit} = state.route;
  return {journal: actions ? 'actions' : view, path, limit: Math.min(parseInt(limit) || FEWEST, MOST)};
}

function toolbar({journal, path, limit}) {
  const onchange = ({target}) => {
    following = target.checked;
    redraw();
  };
  return h('div', {class: 'toolbar'},
    h('label', {}, h('input', {id: 'follow', type: 'checkbox', onchange}), text('Follow')),
    path && [h('code', {}, path), h('a', {href: href({path: ''})}, text('Show all instances'))],
    journal === 'logs' && h('a', {href: href({actions: true, path: ''})}, text('Show the actions of users')),
    journal === 'actions' && h('a', {href: href({actions: false})}, text('Show the output of recipes')),
    state.entries.length === limit && [
      h('span', {class: 'muted'}, text('The last %s entries', limit)),
      limit < MOST && h('a', {href: href({limit: 4 * limit})}, text('Show earlier ones')),
    ]);
}

export function journalView() {
  const query = journalQuery();
  const onscroll = ({target}) => {
    const atEnd = target.scrollHeight - target.scrollTop - target.clientHeight < 8;
    following = atEnd || following && target.scrollTop >= scrolled; // a smaller window also scrolls
    scrolled = target.scrollTop;
    redraw();
  };
  const empty = state.connection === 'live' ? h('p', {class: 'empty'}, text('No entries yet.')) : placeholder();
  return [toolbar(query), state.entries.length === 0 ? empty : h('ol', {
    id: 'journal', class: query.journal, key: JSON.stringify(query) + language(), opaque: true, onscroll, tabindex: 0,
    'aria-label': text('Entries, the oldest first'),
  })];
}

const item = entry => h('li', {value: entry.seq},
  time(entry.time),
  entry.path && h('b', {}, entry.path),
  entry.source && h('span', {class: 'muted'}, entry.source),
  entry.state && badge(entry.state),
  h('span', {class: 'text'}, entry.text));

// paintJournal adds the new entries to the list of journalView, and removes those that were dropped.
export function paintJournal() {
  const list = document.getElementById('journal');
  if (!list?.firstChild) following = true;
  document.getElementById('follow').checked = following;
  if (!list) return;
  while (list.firstChild?.value < state.entries[0].seq) list.firstChild.remove();
  list.append(...state.entries.slice(list.childElementCount).map(item));
  if (following) list.scrollTop = list.scrollHeight;
}
