// Sends requests as docs/reference/api.md describes them. Errors have its code and args, or the code network.

import {encode, stored} from './state.js';
import {language} from './text.js';

const failure = ({error, code, args = {}}, status) => Object.assign(new Error(error), {code, args, status});

// routeOf returns a route for an application; for the first one without a name.
export const routeOf = (app, route) => app ? `applications/${encodeURIComponent(app)}/${route}` : route;

// values yields the values of a response. With a body, the request is a POST. onData is called whenever bytes arrive.
export async function* values(route, {query = {}, body, headers, signal, onData, token = stored.token} = {}) {
  try {
    const response = await fetch(`v1/${route}?${encode(query)}`.replace(/\?$/, ''), {
      method: body ? 'POST' : 'GET', body, signal, cache: 'no-store',
      headers: {
        'Roboconf-Language': language(),
        ...headers, ...token && {Authorization: `Bearer ${token}`}, ...body && {'Content-Type': 'application/json'},
      },
    });
    for await (const line of lines(response.body, onData)) {
      const value = JSON.parse(line);
      if (value.error) throw failure(value, response.status);
      yield value;
    }
    if (!response.ok) throw new Error(response.statusText); // from a proxy
  } catch (error) {
    if (error.status === 401 && token && token === stored.token) dispatchEvent(new Event('sessionend'));
    throw error.status ? error : failure({error: error.message, code: 'network'});
  }
}

async function* lines(stream, onData) {
  const reader = stream.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = '', part; !(part = await reader.read()).done;) {
    onData?.();
    const all = (rest + part.value).split('\n');
    rest = all.pop();
    yield* all;
  }
}

// request returns the last value of a response.
export async function request(route, options) {
  let last;
  for await (last of values(route, options));
  return last;
}
