/** Follows files with the built CLI, in real time. */
import * as fs from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { eventually, FaultProxy, runProcess } from "@mqb/testkit";
import { expect, it } from "vitest";
import { postgresDatabase } from "./databases.ts";
import { createShell, type Shell } from "./shell.ts";

const postgres = await postgresDatabase();

async function setUp(route: object, variables: Record<string, string> = {}) {
  const shell = await createShell(variables);
  await shell.dir.write("mqb.yaml", JSON.stringify({ routes: { follow: route } }));
  fs.mkdirSync(shell.dir.file("in"), { mode: 0o755 });
  return shell;
}

async function run({ start }: Shell) {
  const running = start("mqb run");
  await eventually(() => running.stderr.includes("Started 1 of 1"), "the start of the route");
  return running;
}

function linesOf({ dir }: Shell, name: string): string[] {
  const path = dir.file(name);
  return fs.existsSync(path) ? fs.readFileSync(path, "utf8").split("\n").slice(0, -1) : [];
}

/** Writes numbered lines through one descriptor, reopens it at SIGHUP, and prints their number at SIGTERM. */
const WRITER = `
const fs = require("node:fs");
let fd = fs.openSync("in/app.log", "a");
let count = 0;
process.on("SIGHUP", () => { fs.closeSync(fd); fd = fs.openSync("in/app.log", "a"); });
process.on("SIGTERM", () => { fs.writeSync(1, count + "\\n"); process.exit(); });
setInterval(() => { for (let i = 0; i < 5; i++) fs.writeSync(fd, "line " + count++ + "\\n"); }, 1);
console.log("ready");
`;

it.each(["in/app.log", "in/*.log"])(
  "%s loses no line to kill -9 during rotations under a busy writer",
  async (from) => {
    const shell = await setUp({ from, to: "out.txt" });
    const { dir } = shell;
    await using writer = runProcess({ args: ["-e", WRITER], cwd: dir.path });
    await writer.line(/ready/);
    const directives = ["rotate 100", "create", "postrotate", `kill -HUP ${writer.pid}`, "endscript"];
    await dir.write("logrotate.conf", `${dir.file("in/app.log")} {\n${directives.join("\n")}\n}\n`);
    const rotate = () => shell.succeed("/usr/sbin/logrotate --force --state logrotate.state logrotate.conf");

    for (let round = 0; round < 5; round++) {
      const running = await run(shell);
      await rotate();
      await delay(40 * round);
      await Promise.all([rotate(), delay(5 * round).then(() => running.kill("SIGKILL"))]);
      await rotate();
    }

    const running = await run(shell);
    await writer.kill("SIGTERM");
    const count = Number(writer.stdout.split("\n")[1]);
    const delivered = () => new Set(linesOf(shell, "out.txt"));
    await eventually(() => delivered().size >= count, "all lines");
    await running.kill("SIGTERM");

    expect(count).toBeGreaterThan(100);
    expect(delivered()).toEqual(new Set(Array.from({ length: count }, (_, n) => `line ${n}`)));
  },
);

it("moves CSV files from a drop folder to PostgreSQL, and keeps those that have not arrived", async () => {
  await postgres.run("CREATE TABLE dropped (id int PRIMARY KEY, name text)");
  const url = new URL(postgres.url);
  await using proxy = await FaultProxy.to({ host: url.hostname, port: Number(url.port) });
  url.port = String(proxy.address.port);

  const route = { from: { uri: "in/*.csv", delete: true }, to: "${PG}?table=dropped" };
  const shell = await setUp(route, { PG: url.href });
  const names = () => fs.readdirSync(shell.dir.file("in"));
  const ids = async () => (await postgres.run("SELECT id FROM dropped ORDER BY id")).join();
  const upload = (name: string, rows: string) => {
    fs.writeFileSync(shell.dir.file(`in/${name}.part`), `id,name\n${rows}`);
    fs.renameSync(shell.dir.file(`in/${name}.part`), shell.dir.file(`in/${name}`));
  };

  const running = await run(shell);
  upload("a.csv", "1,a\n2,b\n");
  upload("b.csv", "3,c\n");
  await eventually(() => names().length === 0, "the deletion of the delivered files");
  expect(await ids()).toBe("1,2,3");

  await proxy.refuse();
  proxy.disconnect();
  upload("c.csv", "4,d\n");
  // Longer than a delivered file stays.
  await delay(13_000);
  expect(names()).toEqual(["c.csv"]);

  await proxy.accept();
  await eventually(() => names().length === 0, "the deletion after the outage");
  expect(await ids()).toBe("1,2,3,4");

  upload("d.csv", "5,e\nnot a number,f\n");
  await eventually(() => running.stderr.includes("record 2 of in/d.csv"), "the error");
  await running.kill("SIGTERM");
  expect((await shell.run("mqb run --drain")).code).toBe(1);
  expect(names()).toEqual(["d.csv"]);
});

it("delivers one message per stack trace of two logs, also across a restart", async () => {
  const shell = await setUp({ from: { uri: "in/*.log", record_start: "^\\d{4}-" }, to: "file:out.jsonl?format=text" });
  const traceOf = (log: string, n: number) => [
    `2027-01-04 ERROR ${log} request ${n} failed`,
    "java.lang.IllegalStateException: no stock",
    `\tat shop.Orders.place(Orders.java:${n})`,
    "Caused by: java.io.IOException",
    "\t... 12 more",
  ];
  /** Writes the lines of trace `n` to both logs in turn. */
  const write = (n: number) => {
    for (let line = 0; line < 5; line++)
      for (const log of ["a", "b"]) fs.appendFileSync(shell.dir.file(`in/${log}.log`), `${traceOf(log, n)[line]}\n`);
  };
  const payloads = () => linesOf(shell, "out.jsonl").map((line) => (JSON.parse(line) as { payload: string }).payload);

  write(1);
  let running = await run(shell);
  await eventually(() => payloads().length === 2, "the first traces");
  await running.kill("SIGTERM");

  write(2);
  write(3);
  running = await run(shell);
  await eventually(() => payloads().length >= 6, "all traces");
  await running.kill("SIGTERM");

  const traces = [1, 2, 3].flatMap((n) => ["a", "b"].map((log) => traceOf(log, n).join("\n")));
  expect(payloads().toSorted()).toEqual(traces.toSorted());
});
