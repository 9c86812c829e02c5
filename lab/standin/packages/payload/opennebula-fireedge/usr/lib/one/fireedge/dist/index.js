// A test double of FireEdge 7.4.0 for the collection nebula.ha, NOT OpenNebula. It needs only Node.js 18 or later.
// lab/standin/packages/README.md in its repository lists what is implemented and what is not.
"use strict";

const { createCipheriv, createHash, randomBytes } = require("crypto");
const fs = require("fs");
const http = require("http");
const https = require("https");
const jwtSimple = require("jwt-simple");
const net = require("net");
const path = require("path");
const { createInterface } = require("readline");

// The current logins. They are globals, so that a preloaded script (NODE_OPTIONS=--require) can supply its own.
global.sessionStore ??= {};
global.tokenIndex ??= {};

const COOKIE = "FireedgeToken";
const MINUTE = 60;
const CALL_MS = 60_000;
const MAX_BODY = 4 * 1024 ** 2;

const root = process.env.ONE_LOCATION;
const ETC = root ? `${root}/etc` : "/etc/one";
const VAR = root ? `${root}/var` : "/var/lib/one";
// The page needs files from the package `opennebula`. As recorded, the request hangs without them.
const PROBES = `${VAR}/remotes/etc/im`;

// Reads the plain `key: value` lines of a file. A line may end in a comment.
const settings = (file) => {
  const lines = fs.readFileSync(`${ETC}/${file}`, "utf8").matchAll(/^(\w+):[ \t]+(?:'([^']*)'|"([^"]*)"|([^#\s]+))/gm);

  return Object.fromEntries(
    [...lines].map(([, name, ...values]) => [name, values.find((value) => value !== undefined)])
  );
};

const conf = settings("fireedge-server.conf");
const sunstone = settings("fireedge/sunstone/sunstone-server.conf");

const fireedgeKey = () => {
  const file = `${VAR}/.one/fireedge_key`;
  if (!fs.existsSync(file)) fs.writeFileSync(file, randomBytes(16).toString("hex").toUpperCase());

  return fs.readFileSync(file, "utf8");
};
const key = fireedgeKey();

// Responses

class Refused extends Error {}

const MESSAGES = { 200: "OK", 400: "Bad Request", 401: "Unauthorized", 404: "Not Found", 500: "Internal Server Error" };
const answer = (status, data, message = MESSAGES[status]) => ({ status, json: { id: status, message, data } });

// oned

const unescaped = (text) =>
  text.replace(/&(?:lt|gt|quot|apos|amp|#(\d+));/g, (all, code) =>
    code ? String.fromCodePoint(code) : { "&lt;": "<", "&gt;": ">", "&quot;": '"', "&apos;": "'", "&amp;": "&" }[all]
  );
const escaped = (text) => String(text).replace(/[<&]/g, (char) => (char === "<" ? "&lt;" : "&amp;"));

// Converts oned's XML to JSON. An element becomes a string or an object, and repeated elements become a list.
const tree = (document) => {
  const above = [{}];
  let text = "";
  for (const [, cdata, end, tag, alone, plain] of document.matchAll(
    /<!\[CDATA\[(.*?)\]\]>|<(\/)?(\w+)(\/)?>|([^<]+)/gs
  )) {
    if (!tag) {
      text += cdata ?? unescaped(plain ?? "");
      continue;
    }
    if (!end) {
      above.push({});
      text = "";
    }
    if (end || alone) {
      const inner = above.pop();
      const value = Object.keys(inner).length ? inner : text;
      const outer = above[above.length - 1];
      outer[tag] = tag in outer ? [].concat(outer[tag], [value]) : value;
      text = "";
    }
  }

  return above[0];
};

const value = (item) => {
  const kind = { number: "int", boolean: "boolean" }[typeof item] ?? "string";

  return `<param><value><${kind}>${escaped(kind === "boolean" ? Number(item) : item)}</${kind}></value></param>`;
};

// Returns a call's result. Throws Refused with oned's message, or another error if oned does not respond.
const call = (rpc, session, method, ...args) =>
  new Promise((resolve, reject) => {
    const params = [session, ...args].map(value).join("");
    const body = `<?xml version="1.0"?><methodCall><methodName>one.${method}</methodName><params>${params}</params></methodCall>`;
    const headers = { "Content-Type": "text/xml", "Content-Length": Buffer.byteLength(body) };
    const client = rpc.startsWith("https:") ? https : http;
    const request = client.request(rpc, { method: "POST", headers, timeout: CALL_MS }, async (response) => {
      try {
        const text = (await read(response, Infinity)).toString();
        const [good, found] = [...text.matchAll(/<value><(boolean|int|i4|i8|string)>(.*?)<\/\1><\/value>/gs)].map(
          (match) => unescaped(match[2])
        );
        if (found === undefined) throw new Error(`${rpc} does not answer as oned does`);
        good === "1" ? resolve(found) : reject(new Refused(found));
      } catch (error) {
        reject(error);
      }
    });
    request.on("timeout", () => request.destroy(new Error(`${rpc} does not answer`)));
    request.on("error", reject);
    request.end(body);
  });

// As recorded, oned's endpoint is taken from the zone after the first login.
const endpoint = (zone = "0") => {
  const zones = global.zones ?? [{ id: "0", rpc: conf.one_xmlrpc }];

  return zones.find(({ id }) => String(id) === String(zone))?.rpc;
};

const findZones = async (rpc, session) => {
  const { ZONE_POOL } = tree(await call(rpc, session, "zonepool.info"));
  global.zones ??= []
    .concat(ZONE_POOL.ZONE)
    .map(({ ID, NAME, TEMPLATE }) => ({ id: ID, name: NAME, rpc: TEMPLATE.ENDPOINT }));
};

// Sessions

const now = () => Date.now() / 1000;

// serveradmin acts for others with a token that it encrypts.
const signed = (admin, user, end) => {
  const [name, password] = admin.trim().split(":");
  const secret = createHash("sha256").update(password).digest("hex");
  const cipher = createCipheriv("aes-256-cbc", secret.slice(0, 32), secret.slice(0, 16));
  const token = cipher.update(`${name}:${user}:${end}`, "utf8", "base64") + cipher.final("base64");

  return { account: `${name}:${user}`, token, expires: end };
};

const remove = (token) => {
  const { user, pos } = global.tokenIndex[token] ?? {};
  const tokens = global.sessionStore[user]?.tokens;
  if (!tokens) return;
  tokens.splice(pos, 1);
  if (!tokens.length) delete global.sessionStore[user];
  delete global.tokenIndex[token];
};

// All logins of a user share one token until it expires. Each login is stored, and a logout removes one.
const begin = (admin, user, remember) => {
  const minutes = (remember && conf.session_remember_expiration) || conf.session_expiration || 180;
  const reused = now() + (conf.minimum_opennebula_expiration ?? 30) * MINUTE;
  const fresh = signed(admin, user, Math.floor(now() + minutes * MINUTE));
  const known = [...(global.sessionStore[fresh.account]?.tokens ?? [])];
  known.filter(({ expires }) => expires <= now()).forEach(({ token }) => remove(token));
  const [best] = known.filter(({ expires }) => expires > reused).sort((one, other) => other.expires - one.expires);
  const { token, expires } = best ?? fresh;
  const { tokens } = (global.sessionStore[fresh.account] ??= { tokens: [] });
  global.tokenIndex[token] = { user: fresh.account, pos: tokens.push({ token, expires }) - 1 };

  return { account: fresh.account, token, expires };
};

const jwt = (payload) => jwtSimple.encode(payload, key);
const opened = (text) => jwtSimple.decode(text, key);

// Returns a cookie's contents, if this key signed it.
const claims = (request) => {
  const found = new RegExp(`(?:^|;\\s*)${COOKIE}=([^;]*)`).exec(request.headers.cookie ?? "");
  try {
    const { aud: account, jti: token } = opened(JSON.parse(decodeURIComponent(found[1])).token);

    return { account, token };
  } catch {
    return undefined;
  }
};

const withCookie = (reply, text, end, more = "") => {
  const kept = `${more} Path=/; Expires=${new Date(end).toUTCString()}; HttpOnly; SameSite=Lax`;

  return { ...reply, headers: { "Set-Cookie": `${COOKIE}=${encodeURIComponent(text)};${kept}` } };
};

const login = async (request) => {
  let sent;
  try {
    sent = JSON.parse(await read(request, MAX_BODY));
  } catch {
    return answer(400);
  }
  const { user, token, remember } = sent;
  // As recorded, a login without user or password hangs.
  if (!user || !token) return new Promise(() => {});
  const rpc = endpoint();
  let found;
  try {
    found = tree(await call(rpc, `${user}:${token}`, "user.info", -1, false)).USER;
  } catch (error) {
    if (error instanceof Refused) return answer(401, undefined, "core user not found");
    throw error;
  }
  if (!global.zones) findZones(rpc, `${user}:${token}`).catch(say);
  const admin = fs.readFileSync(`${VAR}/.one/sunstone_auth`, "utf8");
  const itself = signed(admin, admin.split(":")[0], Math.floor(now() + MINUTE));
  await call(rpc, `${itself.account}:${itself.token}`, "user.info", -1, false);
  const session = begin(admin, found.NAME, remember);
  const text = JSON.stringify({ token: jwt({ iss: found.ID, aud: session.account, jti: session.token }) });
  const age = Math.floor(session.expires - now());

  return withCookie(answer(200, { status: "ok" }), text, session.expires * 1000, ` Max-Age=${age};`);
};

const logout = async (_request, { token }) => {
  remove(token);

  return withCookie(answer(200, "Logout successful"), "", 0);
};

// Files

const read = async (stream, most) => {
  const chunks = [];
  let size = 0;
  for await (const chunk of stream) {
    size += chunk.length;
    if (size > most) throw new Error("too long");
    chunks.push(chunk);
  }

  return Buffer.concat(chunks);
};

// Streams the parts of a form: [headers, undefined] at the start of a part, then [headers, bytes] for each chunk.
async function* parts(request) {
  const [, boundary] = /boundary=([^;\s]+)/.exec(request.headers["content-type"] ?? "") ?? [];
  if (!boundary) return;
  const border = Buffer.from(`\r\n--${boundary}`);
  let rest = Buffer.from("\r\n");
  let headers;
  for await (const chunk of request) {
    rest = Buffer.concat([rest, chunk]);
    for (;;) {
      const end = rest.indexOf(border);
      if (headers) {
        const sure = rest.subarray(0, end < 0 ? Math.max(rest.length - border.length, 0) : end);
        yield [headers, sure];
        rest = rest.subarray(sure.length);
        if (end < 0) break;
        headers = undefined;
      } else {
        const body = end < 0 ? -1 : rest.indexOf("\r\n\r\n", end);
        if (body < 0) break;
        headers = rest.subarray(end, body).toString();
        rest = rest.subarray(body + 4);
        yield [headers, undefined];
      }
    }
  }
}

// Saves each `files` field of a form in `tmpdir` and returns its path. As recorded, the file is never removed.
const upload = async (request) => {
  const made = [];
  let file;
  let size = 0;
  try {
    for await (const [headers, bytes] of parts(request)) {
      if (!/name="files"/.test(headers)) continue;
      if (bytes) {
        size += bytes.length;
        await file.appendFile(bytes);
      } else {
        await file?.close();
        made.push(path.join(sunstone.tmpdir ?? "/tmp", randomBytes(16).toString("hex")));
        file = await fs.promises.open(made[made.length - 1], "w");
      }
    }
  } finally {
    await file?.close();
  }
  if (size > (sunstone.max_upload_file_size ?? Infinity)) made.splice(0).forEach((name) => fs.unlinkSync(name));

  return made.length ? answer(200, made) : answer(400);
};

// API reads, with the additional arguments that oned needs
const READS = {
  "datastorepool/info": [],
  "hostpool/info": [],
  "system/version": [],
  "userpool/info": [],
  "vmpool/info": [-2, -1, -1, -1],
  "zonepool/info": [],
};
const OBJECT = /^(datastore|host|image|user|vm|zone)\/info(?:\/(\d+))?$/;

const query = (name) => {
  const [, kind, id] = OBJECT.exec(name) ?? [];

  return kind ? [`${kind}.info`, Number(id ?? -1), false] : name in READS && [name.replace("/", "."), ...READS[name]];
};

// API writes, with the arguments that oned needs from the request
const WRITES = {
  "image/allocate": ({ template, datastore }) => ["image.allocate", template, Number(datastore), false],
  "vm/allocate": ({ template }) => ["vm.allocate", template, false],
};

const ask = async ({ account, token }, zone, ...question) => {
  const rpc = endpoint(zone);
  if (!rpc) return answer(500, undefined, `${MESSAGES[500]}: Invalid Zone`);
  try {
    const found = await call(rpc, `${account}:${token}`, ...question);

    return answer(200, found.startsWith("<") ? tree(found) : found);
  } catch (error) {
    if (error instanceof Refused) return answer(404, error.message);
    throw error;
  }
};

// Consoles

// A user who may see a VM gets a console token that every web server accepts.
const CONSOLE = /^vm\/(\d+)\/guacamole\/vnc$/;
const consoleOf = async (session, zone, id) => {
  const { status, json } = await ask(session, zone, "vm.info", Number(id), false);
  if (status !== 200) return { status, json };
  const { HISTORY_RECORDS, TEMPLATE } = json.data.VM;
  const { HOSTNAME } = [].concat(HISTORY_RECORDS.HISTORY).pop();

  return answer(200, jwt({ host: HOSTNAME, port: TEMPLATE.GRAPHICS.PORT, end: now() + MINUTE }));
};

// A WebSocket text frame (RFC 6455, 5.2).
const frame = (text) => {
  const long = text.length >= 2 ** 16;
  const head = Buffer.from([0x81, long ? 127 : 126, ...Array(long ? 8 : 2)]);
  long ? head.writeBigUInt64BE(BigInt(text.length), 2) : head.writeUInt16BE(text.length, 2);

  return Buffer.concat([head, Buffer.from(text)]);
};

// Forwards the screen from guacd to the page, one image per line.
const showConsole = (request, socket) => {
  const { host, port, end } = opened(new URL(request.url, "http://localhost").searchParams.get("token"));
  if (end < now()) throw new Refused("expired");
  const accept = createHash("sha1").update(`${request.headers["sec-websocket-key"]}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`);
  const head = ["HTTP/1.1 101 Switching Protocols", "Upgrade: websocket", "Connection: Upgrade"];
  socket.write(`${head.join("\r\n")}\r\nSec-WebSocket-Accept: ${accept.digest("base64")}\r\n\r\n`);
  const guacd = net.connect(4822, "127.0.0.1");
  guacd.write(`${host} ${port}\n`);
  createInterface({ input: guacd }).on("line", (picture) => socket.write(frame(picture)));
  for (const [one, other] of [[guacd, socket], [socket, guacd]]) one.on("error", say).on("close", () => other.destroy());
  socket.resume();
};

// Whether this process knows a cookie's login.
const isInside = ({ account, token } = {}) =>
  (global.sessionStore[account]?.tokens ?? []).some((one) => one.token === token && one.expires > now());

const page = (request) => {
  if (!fs.readdirSync(PROBES).some((name) => name.endsWith("-probes.d"))) throw new Error(`${PROBES} is empty`);

  return `<!DOCTYPE html>
<html lang="en">
<head>
<meta charset="utf-8">
<title>Sunstone by OpenNebula (stand-in, NOT OpenNebula)</title>
<link rel="icon" href="data:,">
</head>
<body>
<div id="root" data-inside="${isInside(claims(request))}"></div>
<p>A test double of FireEdge 7.4.0 for the collection nebula.ha. It is not OpenNebula.</p>
<script src="/fireedge/client/bundle.sunstone.js"></script>
</body>
</html>
`;
};

const api = async (request, name, zone) => {
  const post = { auth: login, "auth/logout": logout, "image/upload": upload }[name];
  const [, machine] = CONSOLE.exec(name) ?? [];
  const known = request.method === "POST" ? post || WRITES[name] : request.method === "GET" && (machine || query(name));
  if (!known) return answer(404);
  if (post === login) return login(request);
  const session = claims(request);
  if (!session) return answer(401);
  if (!isInside(session)) return { status: 401, json: { data: "expired" } };

  if (post) return post(request, session);
  if (machine) return consoleOf(session, zone, machine);
  const wanted = WRITES[name]?.(JSON.parse(await read(request, MAX_BODY))) ?? query(name);

  return ask(session, zone, ...wanted);
};

const route = async (request) => {
  const { pathname, searchParams } = new URL(request.url, "http://localhost");
  const [, top, ...rest] = pathname.replace(/\/$/, "").split("/");
  if (top === "fireedge" && rest[0] === "api") {
    return api(request, rest.slice(1).join("/"), searchParams.get("zone") || undefined).catch((error) => {
      say(error);

      return answer(500);
    });
  }
  if (pathname === "/fireedge/client/bundle.sunstone.js") {
    const text = fs.readFileSync(`${__dirname}/client/bundle.sunstone.js`);

    return { status: 200, type: "application/javascript", text };
  }
  if (top === "fireedge" && rest[0] === "sunstone") return { status: 200, type: "text/html", text: page(request) };
  const to = "/fireedge/sunstone";

  return { status: 302, type: "text/plain", text: `Found. Redirecting to ${to}`, headers: { Location: to } };
};

const say = (text) => console.log(`${new Date().toISOString()} ${text}`);

const server = http.createServer(async (request, response) => {
  try {
    const { status, json, type = "application/json", text = JSON.stringify(json), headers } = await route(request);
    response.writeHead(status, {
      "X-XSS-Protection": 0,
      "Access-Control-Allow-Origin": "*",
      Server: "nebula stand-in, not OpenNebula",
      ...headers,
      "Content-Type": `${type}; charset=utf-8`,
      "Content-Length": Buffer.byteLength(text),
    });
    response.end(request.method === "HEAD" ? undefined : text);
    say(`${request.socket.remoteAddress} ${request.method} ${request.url} ${status}`);
  } catch (error) {
    // As recorded, the process continues and this request gets no response.
    say(`${request.method} ${request.url}: ${error}`);
  }
});

server.on("upgrade", (request, socket) => {
  try {
    showConsole(request, socket);
  } catch (error) {
    say(`${request.url.split("?")[0]}: ${error}`);
    socket.end("HTTP/1.1 401 Unauthorized\r\n\r\n");
  }
});

const host = conf.host ?? "0.0.0.0";
const port = Number(conf.port ?? 2616);
// As recorded, the process keeps running if the port is already in use.
server.on("error", say);
setInterval(() => {}, 2 ** 30);
server.listen(port, host, () => say(`stand-in of FireEdge (a test double, not OpenNebula) listens on ${host}:${port}`));
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(0));
