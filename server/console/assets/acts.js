// Shows the acts that the manager offers, asks before each one, and sends it.

import {request, routeOf} from './api.js';
import {reloadPage} from './connection.js';
import {h, patch} from './dom.js';
import {appTitle, encode, notify, state} from './state.js';
import {explain, text} from './text.js';

const dialog = document.querySelector('dialog');
let shown = null; // the question in the dialog: {act, subject, app, environment, error, sending, failed}

const whyOff = act => act.off ?? (state.connection === 'live' ? undefined : text('the manager is not connected'));

// An act that is off can still be focused and pressed, because it then shows its reason and its command.
export function actButtons(acts, subject = appTitle()) {
  if (!acts) return null;
  const common = acts.every(act => act.off === acts[0].off) && acts[0].off;
  return h('div', {class: 'acts', key: 'acts'},
    acts.map(act => h('button', {
      type: 'button', 'aria-haspopup': 'dialog', 'aria-disabled': Boolean(whyOff(act)), title: whyOff(act),
      onclick: () => ask(act, act.route === 'apply' ? appTitle() : subject),
    }, act.title)),
    common && h('span', {class: 'muted'}, common));
}

export const closeDialog = () => dialog.close();

function ask(act, subject) {
  shown = {act: {...act, off: whyOff(act)}, subject, app: state.route.app, environment: act.confirm};
  dialog.replaceChildren(form(shown));
  dialog.showModal();
}

function form(question) {
  const {act, environment, error, sending, failed} = question, possible = !act.off && !failed;
  const onsubmit = event => {
    event.preventDefault();
    if (possible && !sending) send(question, event.target.elements.environment?.value);
  };
  return h('form', {onsubmit},
    h('h2', {id: 'act-title'}, `${act.title} · ${question.subject}`),
    h('p', {}, act.off ? text('Not available: %s', act.off) : act.warning),
    h('p', {class: 'muted'}, text('Equivalent command:')),
    h('pre', {class: 'command'}, act.command),
    possible && environment && h('label', {}, text('To confirm, type the name of the environment: %s', environment),
      h('input', {name: 'environment', required: '', autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false'})),
    h('p', {class: 'error', role: 'alert'}, error),
    h('div', {class: 'acts'},
      h('button', {type: 'button', onclick: closeDialog}, possible && !sending ? text('Cancel') : text('Close')),
      possible && h('button', {class: 'primary', 'aria-disabled': sending},
        sending ? text('Sending…') : text('Confirm'))));
}

async function send(question, name) {
  const {act, app} = question;
  const headers = {'Roboconf-Interactive': 'true', ...name && {'Roboconf-Confirm': encodeURIComponent(name)}};
  patch(dialog, form(Object.assign(question, {sending: true, error: ''})));
  const error = await request(routeOf(app, act.route), {body: act.body, headers}).then(() => null, error => error);
  const open = dialog.open && shown === question;
  if (!error) {
    if (open) closeDialog();
    notify(text('Accepted: %s', act.command));
    if (open && act.route === 'apply') location.hash = encode({app, view: 'rollout'});
    else reloadPage();
    return;
  }
  const reason = error.code === 'network'
    ? text('The manager has not answered. The timeline shows whether it got the request.') : explain(error);
  if (error.code === 'confirmation_needed') question.environment = error.args.environment;
  else Object.assign(question, {error: reason, failed: error.code !== 'wrong_confirmation'});
  if (question.failed) reloadPage();
  if (!open) return notify(reason, true);
  patch(dialog, form(Object.assign(question, {sending: false})));
  dialog.querySelector('input, button').focus();
}
