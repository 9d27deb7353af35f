// Logs in and out. The token of the session is in the storage of the browser, so all tabs share it.

import {request} from './api.js';
import {sleep} from './connection.js';
import {h} from './dom.js';
import {notify, state, stored} from './state.js';
import {explain, text} from './text.js';

const TIMEOUT = 10000, RETRY = 2000; // ms
const send = (route, options) => request(route, {...options, signal: AbortSignal.timeout(TIMEOUT)});
let pending = false;

function setSession(session) {
  state.session = session;
  dispatchEvent(new Event('sessionchange'));
}

function forget(notice, bad) {
  delete stored.token;
  notify(notice, bad);
  setSession(null);
}

// logIn exchanges a secret for a session. refusal is the sentence for a secret that is not valid.
async function logIn(secret, refusal) {
  try {
    const {secret: token, ...session} = await send('session', {body: JSON.stringify({secret}), token: ''});
    stored.token = token;
    notify('');
    setSession(session);
  } catch (error) {
    notify(error.status === 401 ? refusal : explain(error), true);
  }
}

// resume logs in with the code of a link if there is one, otherwise with the stored session.
export async function resume(link) {
  if (link) {
    pending = true;
    await logIn(link, text('This link was used already or has expired. Run roboconf open --console for a new one.'));
    pending = false;
  }
  for (let failed = false; stored.token && !state.session; failed = true) {
    try {
      setSession(await send('session'));
      if (failed) notify('');
    } catch (error) {
      if (error.status === 401) return;
      notify(explain(error), true);
      await sleep(RETRY);
    }
  }
}

export const logOut = () => send('session/removal', {body: '{}'}).then(
  () => forget(text('You are logged out.')),
  () => forget(text('This browser is logged out, but the manager has not confirmed the end of the session.'), true));

addEventListener('sessionend', () => forget(text('Your session has ended. Log in again.'), true));
addEventListener('storage', ({key}) => { // another tab has logged in or out
  if (key !== 'token' && key !== null) return;
  setSession(null);
  resume();
});

export function loginView() {
  if (pending || stored.token) return h('p', {class: 'empty'}, text('Connecting…'));
  const onsubmit = event => {
    event.preventDefault();
    logIn(event.target.elements.token.value.trim(), text('This token is not valid, or has expired.'));
  };
  return h('form', {class: 'card login', onsubmit},
    h('h1', {}, text('Log in')),
    h('p', {}, text('This command opens the console and logs you in:')),
    h('pre', {}, 'roboconf open --console'),
    h('p', {}, text('For an environment, add its name:')),
    h('pre', {}, 'roboconf open --console -e NAME'),
    h('label', {}, text('Or paste a token'),
      h('input', {name: 'token', type: 'password', required: '', autocomplete: 'off'})),
    h('button', {class: 'primary'}, text('Log in')));
}

let field; // that of the token, as it was drawn last

// paintLogin gives the focus to the field of the token when it appears.
export function paintLogin() {
  const now = document.querySelector('input[name=token]');
  if (now !== field) now?.focus();
  field = now;
}
