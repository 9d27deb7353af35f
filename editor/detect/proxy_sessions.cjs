// Lets a secure session cookie work behind a proxy, and over HTTP in a lab.
const Module = require("module");

function overHTTP(cookie) {
  const sameSite = /^none$/i.test(cookie.sameSite) ? "lax" : cookie.sameSite; // browsers drop "none" unless it is secure
  return { ...cookie, secure: false, sameSite };
}

function adapt(create, self, [options = {}]) {
  if (process.env.PUBLIC_HTTPS === "false") { // only in a lab
    const isNested = options.cookie && typeof options.cookie === "object";
    options = isNested ? { ...options, cookie: overHTTP(options.cookie) } : overHTTP(options);
  }

  const middleware = create.call(self, options);
  return function session(request, response, next) {
    if (process.env.FORWARDED_ALLOW_IPS === "*" && request.app && !request.app.get("trust proxy")) {
      request.app.set("trust proxy", 1);
    }
    return middleware(request, response, next);
  };
}

// This runs before Node keeps the exports of a module for import statements.
const compile = Module.prototype._compile;
Module.prototype._compile = function (code, file) {
  const result = compile.apply(this, arguments);
  if (/node_modules.(express|cookie)-session.index[.]js$/.test(file)) {
    this.exports = new Proxy(this.exports, { apply: adapt });
  }
  return result;
};
