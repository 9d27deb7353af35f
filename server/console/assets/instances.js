// The instances as a table and as a picture, with the selected one beside them.

import {actButtons} from './acts.js';
import {badge, current, pageView, placeholder} from './cards.js';
import {h} from './dom.js';
import {createPicture} from './picture.js';
import {href, redraw, state} from './state.js';
import {language, text, time} from './text.js';

const PAGE_SIZE = 50;
let filter = '', attention = false, first = 0;
let drawn = {}; // the picture, its container and its layout

const withDetails = (...content) => h('div', {class: 'split', key: 'split'},
  h('div', {class: 'stack'}, content),
  state.route.path && h('aside', {class: 'stack', tabindex: -1, 'aria-label': state.route.path},
    h('a', {class: 'close', href: href({path: ''})}, text('Close the details')), pageView()));

function matching() {
  const words = filter.toLowerCase().split(' ').filter(Boolean);
  const has = (row, word) =>
    `${row.path} ${row.component} ${row.state.label} ${row.details ?? ''}`.toLowerCase().includes(word);
  return [...state.rows.values()]
    .filter(row => !(attention && row.state.tone === 'ok') && words.every(word => has(row, word)));
}

function toolbar() {
  const oninput = ({target}) => {
    if (target.type === 'search') filter = target.value;
    else attention = target.checked;
    first = 0;
    redraw();
  };
  const name = text('Filter by path, component or state');
  return h('div', {class: 'toolbar'},
    h('input', {type: 'search', value: filter, placeholder: name, 'aria-label': name, oninput}),
    h('label', {}, h('input', {type: 'checkbox', checked: attention, oninput}), text('Hide healthy instances')),
    actButtons(state.summary.acts));
}

function pager(count) {
  const button = (title, to) => {
    const off = to < 0 || to >= count;
    const onclick = () => {
      if (!off) first = to;
      redraw();
    };
    return h('button', {type: 'button', 'aria-disabled': off, onclick}, title);
  };
  const none = state.rows.size ? text('No instance matches the filter.') : text('There are no instances.');
  return h('div', {class: 'toolbar'},
    h('span', {class: 'muted', role: 'status'},
      count ? text('%s to %s of %s', first + 1, Math.min(first + PAGE_SIZE, count), count) : none),
    count > PAGE_SIZE && [button(text('Previous'), first - PAGE_SIZE), button(text('Next'), first + PAGE_SIZE)]);
}

const tableRow = row => h('tr', {key: row.path},
  h('th', {scope: 'row'},
    h('a', {href: href({path: row.path}), 'aria-current': row.path === state.route.path}, row.path)),
  h('td', {}, badge(current(row.state))),
  [row.component, time(row.since), row.details].map(cell => h('td', {}, cell)));

export function instancesView() {
  if (!state.summary) return placeholder();
  const rows = matching();
  if (first >= rows.length) first = 0;
  const heads = [text('Instance'), text('State'), text('Component'), text('Since'), text('Details')];
  return withDetails(toolbar(),
    h('table', {'aria-label': text('Instances')},
      h('thead', {}, h('tr', {}, heads.map(head => h('th', {scope: 'col'}, head)))),
      h('tbody', {}, rows.slice(first, first + PAGE_SIZE).map(tableRow))),
    pager(rows.length));
}

export const pictureView = () => withDetails(state.layout?.value && state.summary
  ? h('div', {id: 'picture', key: language(), opaque: true}) : placeholder(state.layout));

// paintPicture fills the container of pictureView, once that is in the document.
export function paintPicture() {
  const container = document.getElementById('picture');
  if (!container) return;
  if (container !== drawn.container) {
    drawn = {container, picture: createPicture(container, {text, onSelect: path => { location.hash = href({path}); }})};
  }
  drawn.picture.setStates(new Map([...state.rows].map(([path, row]) => [path, {...current(row.state), tag: row.tag}])));
  if (drawn.layout !== state.layout) drawn.picture.setLayout((drawn.layout = state.layout).value);
  drawn.picture.select(state.route.path ?? '');
}
