// The words of the page itself, and times. Sentences about a deployment come translated from the manager.

import {h} from './dom.js';
import {stored} from './state.js';
import {translations} from './words.js'; // made by the manager, see words.go

export const language = () => (stored.language ?? navigator.language).startsWith('fr') ? 'fr' : 'en';

// locale returns the parameters of api.Locale.
export const locale = () => ({lang: language(), offset: -new Date().getTimezoneOffset()});

// text translates, and replaces each %s by a value.
export const text = (english, ...values) =>
  (translations[language()]?.[english] ?? english).replaceAll('%s', () => values.shift());

const formats = {};

// clock returns the time of day, with the date unless that is today.
export function clock(value) {
  const date = new Date(value), dateStyle = date.toDateString() === new Date().toDateString() ? undefined : 'medium';
  const format = formats[language() + dateStyle] ??=
    new Intl.DateTimeFormat(language(), {dateStyle, timeStyle: 'medium', hourCycle: 'h23'});
  return format.format(date);
}

export const time = value => value && h('time', {datetime: new Date(value).toISOString()}, clock(value));

// explain returns the sentence for an error of api.js.
export const explain = error => ({
  network: text('The manager does not answer.'),
  no_application: text('This manager has no such application.'),
  other_plan: text('The files or the deployment have changed. Nothing was applied: read the new plan.'),
  too_many_requests: text('Too many requests. Wait a minute, then try again.'),
  wrong_confirmation: text('That is not the name of the environment. Nothing was changed.'),
})[error.code] ?? error.message;
