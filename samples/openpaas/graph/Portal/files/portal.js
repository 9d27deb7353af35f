// The portal. Users log in with their account in the directory. Sessions are in Redis, so any portal can serve any user.
'use strict';
const crypto = require('crypto');
const fs = require('fs');
const http = require('http');
const ldap = require('ldapjs');
const redis = require('redis');

let settings, store;

// configure reads the settings that the agent rendered, at the start and at each SIGHUP.
function configure() {
	settings = JSON.parse(fs.readFileSync(process.argv[2], 'utf8'));
	const old = store;
	store = redis.createClient({ url: settings.sessions, disableOfflineQueue: true, socket: { connectTimeout: 2000 } });
	store.on('error', (err) => console.error('redis:', err.message));
	store.connect().catch(() => {}); // told above; the client tries again by itself
	if (old) old.quit().catch(() => old.disconnect()).catch(() => {});
}

// nameOf logs in to the directory and returns the name of the user; null if the password is wrong.
function nameOf(uid, password) {
	const dn = `${new ldap.DN([new ldap.RDN({ uid })])},${settings.subtree}`;
	return new Promise((resolve, reject) => {
		const client = ldap.createClient({ url: settings.directory, connectTimeout: 2000, timeout: 3000 });
		const done = (end, value) => { client.destroy(); end(value); };
		client.on('error', (err) => done(reject, err));
		client.on('connectTimeout', () => done(reject, new Error('the directory does not answer')));
		client.bind(dn, password, (err) => {
			if (err instanceof ldap.InvalidCredentialsError) return done(resolve, null);
			if (err) return done(reject, err);
			client.search(dn, { scope: 'base', attributes: ['cn'] }, (err, found) => {
				if (err) return done(reject, err);
				found.on('searchEntry', (entry) => done(resolve, entry.object.cn));
				found.on('error', (err) => done(reject, err));
			});
		});
	});
}

const escape = (s) => String(s).replace(/[&<>"]/g, (c) => `&#${c.charCodeAt(0)};`);

async function page(key, wrong) {
	const pages = await store.incr('pages');
	const name = key && await store.hGet(key, 'name');
	const body = name
		? `<p>Welcome, ${escape(name)}. Pages that you have seen: ${await store.hIncrBy(key, 'pages', 1)}.</p>
	<form method="post" action="/logout"><button>Log out</button></form>`
		: `<form method="post" action="/login">
		<input name="uid" placeholder="name" autofocus> <input name="password" type="password"> <button>Log in</button>
	</form>${wrong ? '\n\t<p>The directory does not know this name with this password.</p>' : ''}`;
	return `<!DOCTYPE html>
<html lang="en">
<head><meta charset="UTF-8"><title>Portal</title></head>
<body>
	<h1>Portal</h1>
	${body}
	<p>Pages that all users have seen: ${pages}.</p>
	<p>Served by ${escape(settings.where)}</p>
</body>
</html>
`;
}

async function form(request) {
	let text = '';
	for await (const part of request) {
		text += part;
		if (text.length > 10000) throw new Error('this form is too long');
	}
	return new URLSearchParams(text);
}

async function answer(request, response) {
	const [, id] = /(?:^|; )session=([0-9a-f]{32})/.exec(request.headers.cookie || '') || [];
	const home = (cookie) => response.writeHead(303, { Location: '/', 'Set-Cookie': `${cookie}; Path=/; HttpOnly; SameSite=Lax` }).end();
	const show = async (status, wrong) => {
		const text = await page(id && `session:${id}`, wrong);
		response.writeHead(status, { 'Content-Type': 'text/html; charset=UTF-8' }).end(text);
	};
	switch (`${request.method} ${request.url}`) {
	case 'GET /health': // for the balancer and the agent: not counted
		return response.writeHead(200).end(await store.ping());
	case 'GET /':
		return show(200);
	case 'POST /login': {
		const fields = await form(request);
		const password = fields.get('password');
		const name = password && await nameOf(fields.get('uid') || '', password); // a directory accepts an empty password as an anonymous login
		if (!name) return show(403, true);
		const fresh = crypto.randomBytes(16).toString('hex');
		await store.multi().hSet(`session:${fresh}`, 'name', name).expire(`session:${fresh}`, 3600).exec();
		return home(`session=${fresh}`);
	}
	case 'POST /logout':
		if (id) await store.del(`session:${id}`);
		return home('session=; Max-Age=0');
	}
	response.writeHead(404).end('There is no such page.\n');
}

configure();
process.on('SIGHUP', configure);
const server = http.createServer((request, response) => {
	answer(request, response).catch((err) => {
		console.error(`${request.method} ${request.url}:`, err.message);
		if (!response.headersSent) response.writeHead(503);
		response.end('The portal cannot answer now: see its log.\n');
	});
}).listen(settings.port, () => console.log('listens on port', settings.port));
process.on('SIGTERM', () => server.close(() => process.exit())); // open requests are answered first
