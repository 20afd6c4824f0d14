import { createHmac } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { gzipSync } from "node:zlib";
import { eventually, freePort, httpStub, testCertificates } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { createShell, recipe, type Shell } from "./shell.ts";

const rest = recipe("connectors/download");
const httpCommand = recipe("connectors/http");
const TOKEN = "t0ken-of-the-test";
const SECRET = "s3cret-of-the-test";
const read = ({ dir }: Shell, name: string): string => readFileSync(join(dir.path, name), "utf8");
const ROWS = [1, 2, 3].map((id) => ({ id }));
const LINES = '{"id":1}\n{"id":2}\n{"id":3}\n';

describe("a URL as the source", () => {
  it("is downloaded over TLS into Parquet, which can be downloaded again", async () => {
    const { ca, server: identity } = testCertificates();
    const shell = await createShell({ NODE_EXTRA_CA_CERTS: ca });
    const tls = { cert: readFileSync(identity.cert), key: readFileSync(identity.key) };
    const server = createServer(tls, ({ url }, response) =>
      response.end(
        url === "/items.csv" ? "id,price,zip\n1,2.5,007\n" : readFileSync(join(shell.dir.path, "items.parquet")),
      ),
    );
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => server.close().closeAllConnections());
    const host = `localhost:${(server.address() as AddressInfo).port}`;
    await shell.succeed(rest("items.parquet").replace("example.org", host));
    expect(read(shell, "items.parquet")).toMatch(/^PAR1/);
    const { lines } = await shell.succeed(`mqb copy https://${host}/latest -`);
    expect(lines).toEqual(['{"id":1,"price":2.5,"zip":"007"}']);
  });

  it("takes its options from the query and the fragment, and reads all pages", async () => {
    const requests: Record<string, object> = {
      "/export.jsonl.gz": { body: gzipSync(LINES.repeat(3)) },
      "/report?year=2026": { body: "1,9\n" },
      "/products": { json: { data: ROWS.slice(0, 2), next: "/products?page=2" } },
      "/products?page=2": { json: { data: ROWS.slice(2), next: null } },
      "/orders?status=open": { json: ROWS },
      "/users": { json: ROWS },
      "/users?p=1": { json: ROWS },
      "/users?p=2": { json: [] },
      "/events": { json: { log: ROWS, actors: [{}] } },
      "/events?since=3": { json: { log: [], actors: [] } },
    };
    await using api = await httpStub(({ path }) => requests[path] ?? { status: 404, body: "" });
    const shell = await createShell({ API: api.url, TOKEN });
    const commands = [
      'mqb copy "$API/export.jsonl.gz" - --limit 5',
      'mqb copy "$API/report?year=2026#format=csv&csv.header=false&csv.columns=[\\"id\\",\\"total\\"]" report.jsonl',
      'mqb copy "$API/products" products.jsonl',
      rest("orders.csv"),
      rest("users.jsonl"),
      'mqb copy "$API/events?records_at=/log&cursor_param=since&cursor_field=id" events.jsonl',
    ];
    const [limited] = await Promise.all(commands.map(shell.succeed));
    expect(limited!.lines).toHaveLength(5);
    expect(read(shell, "report.jsonl")).toBe('{"id":"1","total":"9"}\n');
    expect(read(shell, "orders.csv")).toBe("id\n1\n2\n3\n");
    for (const name of ["products", "users", "events"]) expect(read(shell, `${name}.jsonl`)).toBe(LINES);
    expect(api.requests.find(({ path }) => path.startsWith("/orders"))!.headers.authorization).toBe(`Bearer ${TOKEN}`);
  });

  it("is requested with a body, polled, or followed", async () => {
    await using api = await httpStub(({ path, text, headers }) => {
      const id = Number(headers["last-event-id"] ?? 0) + 1;
      if (path === "/stream")
        return { headers: { "content-type": "text/event-stream" }, body: `id: ${id}\ndata: {"id":${id}}\n\n` };
      if (path !== "/graphql") return { json: path === "/price" ? { price: 1 } : ROWS };
      const hasNextPage = !text.includes("after");
      const issues = {
        nodes: hasNextPage ? ROWS.slice(0, 2) : ROWS.slice(2),
        pageInfo: { hasNextPage, endCursor: "c" },
      };
      return { json: { data: { issues } } };
    });
    const shell = await createShell({ API: api.url, TOKEN });
    writeFileSync(join(shell.dir.path, "issues.graphql"), "{ issues(first: 2) { nodes { id } } }");
    const endless = [
      'mqb copy "$API/price?polling_interval_ms=60000" prices.csv'.replace("60000", "1"),
      'mqb copy "$API/stream" changes.jsonl --follow',
    ].map((command) => `${command} --limit 2`);
    await Promise.all(
      [
        rest("issues.jsonl"),
        'mqb copy "$API/search?headers.x-api-key=$TOKEN#body={\\"status\\":\\"open\\"}" found.jsonl',
        ...endless,
      ].map(shell.succeed),
    );
    const files = ["issues.jsonl", "found.jsonl", "prices.csv", "changes.jsonl"].map((name) => read(shell, name));
    expect(files).toEqual([LINES, LINES, "price\n1\n1\n", '{"id":1}\n{"id":2}\n']);
    expect(api.requests.find(({ path }) => path === "/search")).toMatchObject({
      method: "POST",
      text: '{"status":"open"}',
      headers: { "x-api-key": TOKEN },
    });
  });

  it("names listen=true if nothing responds, and never shows a token", async () => {
    const shell = await createShell();
    const url = `http://localhost:${await freePort()}/x#bearer_token=${TOKEN}`;
    const { code, stderr } = await shell.run(`mqb copy -v '${url}' - --startup-timeout 5`);
    expect([code, stderr]).toEqual([1, expect.stringContaining("listen=true")]);
    expect(stderr).not.toContain(TOKEN);
  });
});

describe("a URL as the target", () => {
  it("receives each row as JSON, and a rejection fails the copy", async () => {
    await using api = await httpStub(({ path }) =>
      path === "/orders/3" ? { status: 422, body: "no such order" } : { body: "" },
    );
    const shell = await createShell({ API: api.url, TOKEN });
    await shell.succeed(`printf '${LINES}' > orders.jsonl`);
    await shell.succeed('mqb copy orders.jsonl "$API/orders?bearer_token=$TOKEN"');
    const { code, stderr } = await shell.run(
      'mqb copy orders.jsonl "$API/orders/\\${payload:id}?method=PUT&bearer_token=$TOKEN"',
    );
    expect([code, stderr]).toEqual([1, expect.stringContaining("no such order")]);
    const seen = api.requests.map(({ method, path, text }) => `${method} ${path} ${text}`).sort();
    expect(seen).toEqual([
      ...ROWS.map(({ id }) => `POST /orders {"id":${id}}`),
      ...ROWS.map(({ id }) => `PUT /orders/${id} {"id":${id}}`),
    ]);
    expect(api.requests[0]!.headers).toMatchObject({
      "content-type": "application/json",
      authorization: `Bearer ${TOKEN}`,
    });
  });
});

describe("the requests to a target", () => {
  it("are batches, templates or forms, and their responses can be saved", async () => {
    await using api = await httpStub(({ path }) => ({ json: path === "/score" ? { ok: false, error: "low" } : {} }));
    const shell = await createShell({ API: api.url });
    writeFileSync(join(shell.dir.path, "orders.jsonl"), LINES);
    const commands = [
      httpCommand("/bulk"),
      `mqb copy orders.jsonl "$API/chat"'?body={"text":"New order \${payload:id}"}'`,
      'mqb copy orders.jsonl "$API/form?body_format=form"',
      'mqb copy orders.jsonl "request:?to=$API/score&forward_to=responses.jsonl"',
    ];
    await Promise.all(commands.map((command) => shell.succeed(command)));
    const bodies = (path: string) =>
      api.requests.flatMap((request) => (request.path === path ? request.text : [])).sort();
    expect(bodies("/bulk")).toEqual([JSON.stringify(ROWS)]);
    expect(bodies("/chat")).toEqual(ROWS.map(({ id }) => `{"text":"New order ${id}"}`));
    expect(bodies("/form")).toEqual(["id=1", "id=2", "id=3"]);
    expect(read(shell, "responses.jsonl")).toBe('{"ok":false,"error":"low"}\n'.repeat(3));
    expect(await shell.run('mqb copy orders.jsonl "$API/score"')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("low"),
    });
  });

  it.each(['[all.jsonl, "${API}/chat"]', '{ switch: { when: [{ if: id > 0, to: "${API}/chat" }] } }'])(
    "are rejected by a response that reports a failure in the branches of %s",
    async (target) => {
      await using api = await httpStub(() => ({ json: { ok: false, error: "channel_not_found" } }));
      const shell = await createShell({ API: api.url });
      await shell.dir.write("orders.jsonl", LINES);
      await shell.dir.write("mqb.yaml", `routes: { chat: { from: orders.jsonl, to: ${target} } }`);

      const { code, stdout, stderr } = await shell.run("mqb run --drain");

      expect(code).toBe(1);
      expect(stdout + stderr).toContain("channel_not_found");
    },
  );

  it("are rejected by such a response if they carry a dead letter or a forwarded reply", async () => {
    await using api = await httpStub(({ path }) => ({ json: { ok: path === "/ok", error: `failure of ${path}` } }));
    const shell = await createShell({ API: api.url });
    const routes = {
      letter: { to: "${API}/first", dead_letter: "${API}/letter" },
      dlq: { to: "${API}/first", steps: [{ dlq: { endpoint: ["${API}/dlq"] } }] },
      forward: { to: { request: { to: "${API}/ok", forward_to: "${API}/forward" } } },
      discard: { to: { request: { to: "${API}/discard", forward_to: null } } },
    };
    const complete = Object.entries(routes).map(([name, route]) => [name, { from: "orders.jsonl", ...route }]);
    await shell.dir.write("orders.jsonl", '{"id":1}\n');
    await shell.dir.write("mqb.yaml", JSON.stringify({ routes: Object.fromEntries(complete) }));

    const { code, stdout, stderr } = await shell.run("mqb run --drain");

    const unreported = Object.keys(routes).filter((name) => !(stdout + stderr).includes(`failure of /${name}`));
    expect({ code, unreported }).toEqual({ code: 1, unreported: [] });
  });

  it("fail the copy instead of being saved as responses, unless on_failure is forward", async () => {
    await using api = await httpStub(({ text }) => ({ status: text === '{"id":2}' ? 400 : 200, json: { n: 1 } }));
    const shell = await createShell({ API: api.url });
    writeFileSync(join(shell.dir.path, "orders.jsonl"), LINES);
    const copy = async (more: string) => (await shell.run(`mqb copy orders.jsonl "request:?to=$API/${more}"`)).code;
    const targets = ["", "&forward_to=a.jsonl", "&forward_to=b.jsonl&on_failure=forward"];
    expect(await Promise.all(targets.map(copy))).toEqual([1, 1, 0]);
    expect(read(shell, "b.jsonl")).toBe('{"n":1}\n{"id":2}\n{"n":1}\n');
  });
});

describe("a rate limit of the target", () => {
  it("does not make the copy send accepted rows again", async () => {
    let count = 0;
    const accepted: string[] = [];
    await using api = await httpStub(({ text }) => {
      if (++count % 5 === 0) return { status: 429, headers: { "retry-after": "0" }, body: "" };
      accepted.push(text);
      return { body: "" };
    });
    const shell = await createShell({ API: api.url });
    await shell.succeed('seq 40 > rows.txt && mqb copy rows.txt "$API/rows"');
    expect(accepted.map(Number).sort((a, b) => a - b)).toEqual(Array.from({ length: 40 }, (_, index) => index + 1));
  });
});

describe("a listener", () => {
  const body = '{\n  "action": "opened"\n}';
  const hmac = (text: string, encoding: "hex" | "base64") => createHmac("sha256", SECRET).update(text).digest(encoding);
  const github = { "x-hub-signature-256": `sha256=${hmac(body, "hex")}` };
  const now = Math.floor(Date.now() / 1000);

  /** Starts a command on a free port, and returns a function that posts `body`. */
  async function listen(shell: Shell, text: string) {
    const port = await freePort();
    const command = text.replace("8080", String(port));
    const started = shell.start(command);
    const url = `http://127.0.0.1:${port}${/:\d+(\/\w+)/.exec(command)![1]}`;
    await eventually(
      () =>
        fetch(url).then(
          ({ ok }) => ok,
          () => false,
        ),
      "the listener responds",
      30_000,
    );
    const post = async (headers = {}, text = body) =>
      (await fetch(url, { method: "POST", body: text, headers })).status;
    return { started, url, post };
  }

  it.each([
    ["hooks.jsonl", "github?", github],
    [
      "stripe.jsonl",
      "stripe?hmac_scheme=stripe&",
      { "stripe-signature": `t=${now},v1=${hmac(`${now}.${body}`, "hex")}` },
    ],
    ["shop.jsonl", "shop?", { "x-shopify-hmac-sha256": hmac(body, "base64") }],
  ])("writes only signed requests to %s, one per line", async (file, path, headers) => {
    const shell = await createShell({ SECRET });
    const command = httpCommand("hooks.jsonl").replace("github?", path).replace("hooks.jsonl", file);
    const { started, url, post } = await listen(shell, command);
    const forged = Object.fromEntries(
      Object.entries(headers).map(([name, value]) => [
        name,
        value.replace(/.(?=.{9}$)/, (c) => (c === "0" ? "1" : "0")),
      ]),
    );
    expect([(await fetch(url)).status, await post(), await post(forged), await post(headers)]).toEqual([
      200, 401, 401, 202,
    ]);
    expect(
      read(shell, file)
        .split("\n")
        .map((line) => line && JSON.parse(line)),
    ).toEqual([{ action: "opened" }, ""]);
    expect(started.stderr).toContain("listening on 0.0.0.0:");
    expect(started.stderr).not.toContain(SECRET);
  });

  it("stores an array as rows, and fails its request unless all are stored", async () => {
    const shell = await createShell();
    const { post } = await listen(
      shell,
      "mqb copy http://0.0.0.0:8080/sendgrid 'sqlite://events.db?table=events&key=id'",
    );
    const statuses = [];
    for (const text of [
      JSON.stringify(ROWS),
      ' [{"id":3}]',
      "[]",
      '{"id":4}',
      '[{"id":1},{"id":null}]',
      '[{"id":5},6]',
    ])
      statuses.push(await post({}, text));
    expect(statuses).toEqual([202, 202, 202, 202, 422, 422]);
    const database = new DatabaseSync(join(shell.dir.path, "events.db"));
    onTestFinished(() => void database.close());
    expect(database.prepare("select id from events order by id").all()).toEqual([...ROWS, { id: 4 }]);
  });

  it("listens on another address with listen=true", async () => {
    const { started, post } = await listen(
      await createShell(),
      'mqb copy "http://127.0.0.1:8080/events?listen=true" -',
    );
    expect(await post()).toBe(202);
    await expect.poll(() => started.stdout).toContain("opened");
  });

  it("forwards the selected headers", async () => {
    await using api = await httpStub(() => ({ status: 201, body: "" }));
    const { post } = await listen(await createShell({ SECRET, API: api.url }), httpCommand("forward_headers"));
    expect(await post({ ...github, "x-github-event": "push", "x-other": "1" })).toBe(201);
    expect(api.requests).toMatchObject([{ path: "/hooks", text: body, headers: { "x-github-event": "push" } }]);
    expect(api.requests[0]!.headers).not.toHaveProperty("x-other");
  });
});
