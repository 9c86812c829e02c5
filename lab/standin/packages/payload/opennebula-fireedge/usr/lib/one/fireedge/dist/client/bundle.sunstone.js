// Test double: the login page and the main page, for manual use and for browser tests.
const FORM = `<h1>Log in</h1>
<form id="login_form" method="post">
<label>User <input id="username" autocomplete="username"></label>
<label>Password <input id="password" type="password" autocomplete="current-password"></label>
<label><input id="check_remember" type="checkbox"> Stay logged in</label>
<button id="login_btn" type="submit">Log in</button>
</form>
<p id="error_box" role="alert"></p>`;
const INSIDE = `<h1>Logged in as <span id="user"></span></h1>
<button id="logout" type="button">Log out</button>
<p>Hosts: <span id="hosts"></span></p>
<form id="upload_form">
<label>Image <input id="image" required></label>
<label>File <input id="file" type="file" required></label>
<button id="upload" type="submit">Upload</button>
</form>
<form id="create_form">
<label>Virtual machine <textarea id="template" required></textarea></label>
<button id="create" type="submit">Create</button>
</form>
<p id="told" role="status"></p>`;

const byId = (id) => document.getElementById(id);
const ask = (name, more) => fetch(`/fireedge/api/${name}`, more);

const logIn = async (event) => {
  event.preventDefault();
  const sent = {
    user: byId("username").value,
    token: byId("password").value,
    remember: byId("check_remember").checked,
  };
  const answer = await send("auth", sent);
  if (answer.ok) await showInside();
  else byId("error_box").textContent = answer.status === 401 ? "Wrong user or password" : "OpenNebula does not answer";
};

const send = (name, body) =>
  ask(name, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });

// Reports the result: the ID of the new object.
const tell = async (answer) => (byId("told").textContent = String((await answer.json()).data));

const upload = async (event) => {
  event.preventDefault();
  const body = new FormData();
  body.append("files", byId("file").files[0]);
  const [path] = (await (await ask("image/upload", { method: "POST", body })).json()).data;
  const template = `NAME = "${byId("image").value}"\nPATH = "${path}"`;
  await tell(await send("image/allocate", { template, datastore: 1 }));
};

const create = async (event) => {
  event.preventDefault();
  await tell(await send("vm/allocate", { template: byId("template").value }));
};

const showConsole = async (id) => {
  byId("root").innerHTML = '<img id="console" alt="">';
  const { data } = await (await ask(`vm/${id}/guacamole/vnc`)).json();
  const socket = new WebSocket(`wss://${location.host}/fireedge/guacamole?token=${data}`);
  socket.onmessage = (message) => (byId("console").src = `data:image/png;base64,${message.data}`);
};

const showForm = () => {
  byId("root").innerHTML = FORM;
  byId("login_form").addEventListener("submit", logIn);
};

const showInside = async () => {
  byId("root").innerHTML = INSIDE;
  byId("logout").addEventListener("click", async () => {
    await ask("auth/logout", { method: "POST" });
    showForm();
  });
  byId("upload_form").addEventListener("submit", upload);
  byId("create_form").addEventListener("submit", create);
  const [user, hosts] = await Promise.all(
    ["user/info", "hostpool/info"].map(async (name) => (await (await ask(name)).json()).data)
  );
  byId("user").textContent = user.USER.NAME;
  byId("hosts").textContent =
    []
      .concat(hosts.HOST_POOL.HOST || [])
      .map((host) => host.NAME)
      .join(", ") || "none";
};

const [, machine] = /\/guacamole\/(\d+)\/vnc$/.exec(location.pathname) ?? [];
if (byId("root").dataset.inside !== "true") showForm();
else if (machine) showConsole(machine);
else showInside();
