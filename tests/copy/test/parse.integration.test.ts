/** Loads the access log of a real nginx into ClickHouse, with the built CLI. */
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { connect } from "node:net";
import { eventually, freePort, runProcess } from "@mqb/testkit";
import { expect, it } from "vitest";
import { clickhouseDatabase } from "./databases.ts";
import { createShell, ROOT, type Shell } from "./shell.ts";

const clickhouse = await clickhouseDatabase();

/** The first route of the guide. */
const ROUTE = /^```yaml\n(.*?)^```/ms.exec(readFileSync(`${ROOT}/docs/routes/steps/parse.md`, "utf8"))?.[1] ?? "";

/** Sends bytes as they are, and waits until nginx closes the connection. */
async function send(host: string, port: number, request: string | Buffer): Promise<void> {
  const socket = connect(port, host).resume();
  socket.end(request);
  await once(socket, "close");
}

const get = (path: string, ...headers: string[]): string =>
  [`GET ${path} HTTP/1.1`, "Host: localhost", "Connection: close", ...headers, "", ""].join("\r\n");

/** Starts nginx with its default log format, in a zone that is not UTC. */
async function startNginx({ dir }: Shell, port: number) {
  const temporaryPaths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path tmp;`);
  await dir.write(
    "nginx.conf",
    `daemon off; master_process off; pid nginx.pid; events {}
    http {
      ${temporaryPaths.join(" ")}
      access_log access.log;
      server {
        listen 127.0.0.1:${port};
        listen [::1]:${port};
        location / { return 200 "ok"; }
        location /fail { return 503 "down"; }
      }
    }`,
  );
  const args = ["-p", dir.path, "-c", "nginx.conf", "-e", "stderr"];
  const nginx = runProcess({ command: "/usr/sbin/nginx", args, env: { TZ: "IST-5:30" } });
  // nginx writes this file after it has opened its sockets.
  await eventually(() => existsSync(dir.file("nginx.pid")), "the start of nginx");
  return nginx;
}

it("the access log of nginx becomes typed columns", async () => {
  const shell = await createShell({ CLICKHOUSE: clickhouse.url });
  const port = await freePort();
  const startedAt = Math.floor(Date.now() / 1000);
  await using _nginx = await startNginx(shell, port);

  // The first rows have null in most columns.
  await send("127.0.0.1", port, "\r\n");
  await send("127.0.0.1", port, Buffer.from([0x16, 0x03, 0x01, 0x00, 0xfc]));
  await send("127.0.0.1", port, get("/fail"));

  await shell.dir.write("mqb.yaml", ROUTE.replace("/var/log/nginx", shell.dir.path));
  const running = shell.start("mqb run");
  const count = () => clickhouse.run("SELECT count() FROM errors").catch(() => running.stderr);
  await expect.poll(count, { timeout: 30_000 }).toEqual(["1"]);

  const login = `Authorization: Basic ${Buffer.from("Ann Lee:pw").toString("base64")}`;
  await send("127.0.0.1", port, get("/"));
  await send("::1", port, get("/fail?a=%20", 'User-Agent: say "grüß dich"', "Referer: http://localhost/", login));
  await expect.poll(count, { timeout: 30_000 }).toEqual(["2"]);
  await running.kill("SIGTERM");

  const columns = "client, user, method, path, status, bytes, referer, user_agent";
  expect(await clickhouse.run(`SELECT ${columns} FROM errors ORDER BY path`)).toEqual([
    "127.0.0.1,\\N,GET,/fail,503,4,\\N,\\N",
    '::1,Ann Lee,GET,/fail?a=%20,503,4,http://localhost/,say "grüß dich"',
  ]);
  const typed = "table = 'errors' AND database = currentDatabase() AND type != 'Nullable(String)'";
  expect(await clickhouse.run(`SELECT name, type FROM system.columns WHERE ${typed} FORMAT TSVRaw`)).toEqual([
    "time,Nullable(DateTime64(0, 'UTC'))",
    "status,Nullable(Int16)",
    "bytes,Nullable(Int64)",
  ]);
  const isCurrent = `toUnixTimestamp(time) BETWEEN ${startedAt - 1} AND toUnixTimestamp(now())`;
  expect(await clickhouse.run(`SELECT count() FROM errors WHERE ${isCurrent}`)).toEqual(["2"]);

  // The route has filtered the requests that are not HTTP.
  expect(readFileSync(shell.dir.file("access.log"), "utf8")).toContain('"" 400 0');
  await shell.succeed(`mqb copy 'access.log|parse?format=combined' "$CLICKHOUSE?table=requests"`);
  const unreadable = "SELECT method, path, malformed_request FROM requests WHERE status = 400 ORDER BY bytes";
  expect(await clickhouse.run(`${unreadable} FORMAT TSVRaw`)).toEqual([
    "\\N,\\N,\\N",
    String.raw`\N,\N,\x16\x03\x01\x00\xFC`,
  ]);
});
