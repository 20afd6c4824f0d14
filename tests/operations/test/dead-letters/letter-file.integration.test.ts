import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { runProcess, TempDir } from "@mqb/testkit";
import { connect } from "nats";
import { describe, expect, it, onTestFinished } from "vitest";
import { createSchema, requiredEnv, uniqueName } from "./support.ts";

const MQB = fileURLToPath(new URL("../../../../mqb", import.meta.url));
const LETTERS = ".mqb/mqb-route-r/dead-letters.jsonl";
const [FIRST, BAD, LAST] = ['{"id":1}', '{"id":"bad"}', '{"id":3}'];
const CARD = "4111111111111111";

async function createProject() {
  const folder = await TempDir.create();
  onTestFinished(() => folder.remove());
  const start = (...args: string[]) => {
    const mqb = runProcess({ command: MQB, args, cwd: folder.path, env: { MQB_NO_BUILD: "1", NO_COLOR: "1" } });
    onTestFinished(() => mqb[Symbol.asyncDispose]());
    return mqb;
  };
  const run = async (...args: string[]) => {
    const mqb = start(...args);
    return { code: (await mqb.ended).code, stdout: mqb.stdout, stderr: mqb.stderr };
  };
  const lines = (file: string) =>
    existsSync(folder.file(file)) ? readFileSync(folder.file(file), "utf8").split("\n").filter(Boolean) : [];

  return {
    folder,
    start,
    run,
    lines,
    letters: (file = LETTERS): string[] => lines(file).map((line) => JSON.parse(line).payload),
    configure: (routes: object) => folder.write("mqb.yaml", JSON.stringify({ routes })),
    /** Creates a RabbitMQ queue with these messages. */
    async queue(payloads: string[], type = "classic") {
      const amqp = { url: requiredEnv("MQB_TEST_RABBITMQ_URL"), queue: uniqueName() };
      const output = { amqp: { ...amqp, arguments: { "x-queue-type": type } } };
      await folder.write("fill.jsonl", `${payloads.join("\n")}\n`);
      const fill = { input: { file: { path: "fill.jsonl", format: "raw" } }, output };
      await folder.write("fill.yaml", JSON.stringify({ routes: { fill } }));
      expect(await run("run", "-c", "fill.yaml", "--drain")).toMatchObject({ code: 0 });

      const uri = `${amqp.url}?queue=${amqp.queue}`;
      return { amqp, uri, rest: async () => (await run("copy", uri, "-", "--drain", "--consume")).stdout };
    },
  };
}

/** An API that rejects `BAD`, unless the test sets another `status`. */
async function createApi() {
  const api = { url: "", accepted: [] as string[], status: (body: string): number => (body === BAD ? 400 : 200) };
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      response.statusCode = api.status(body);
      if (response.statusCode === 200) api.accepted.push(body);
      response.end();
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close().closeAllConnections());
  api.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  return api;
}

describe("a long-form route without dead_letter", () => {
  it("saves a rejected message for its owner only, continues, and can replay it", async () => {
    const [project, api] = [await createProject(), await createApi()];
    const queue = await project.queue([FIRST, BAD, LAST]);
    await project.configure({ r: { input: { amqp: queue.amqp }, output: { http: { url: api.url } } } });
    expect(await project.run("dlq", "list", "r")).toMatchObject({ code: 0, stdout: "no dead letters\n" });

    const drain = await project.run("run", "--drain");
    expect(drain).toMatchObject({ code: 1, stderr: expect.stringContaining(`dead letters in ${LETTERS}`) });
    expect([api.accepted.toSorted(), project.letters(), await queue.rest()]).toEqual([[FIRST, LAST], [BAD], ""]);
    expect(statSync(project.folder.file(LETTERS)).mode & 0o777).toBe(0o600);

    api.status = () => 200;
    expect(await project.run("dlq", "replay", "r", "--all")).toMatchObject({ code: 0 });
    expect(api.accepted.at(-1)).toBe(BAD);
    expect((await project.run("dlq", "list", "r")).stdout).toBe("no dead letters\n");
  });

  it("creates nothing with on_error: drop", async () => {
    const [project, api] = [await createProject(), await createApi()];
    const { amqp } = await project.queue([FIRST, BAD]);
    await project.configure({ r: { input: { amqp }, output: { http: { url: api.url } }, on_error: "drop" } });

    expect(await project.run("run", "--drain")).toMatchObject({ code: 0 });
    expect(existsSync(project.folder.file(".mqb"))).toBe(false);
  });

  it("keeps the message at its source while the file cannot be written", async () => {
    const [project, api] = [await createProject(), await createApi()];
    const queue = await project.queue([BAD]);
    await project.configure({ r: { input: { amqp: queue.amqp }, output: { http: { url: api.url } } } });
    mkdirSync(project.folder.file(LETTERS), { recursive: true });

    const drain = await project.run("run", "--drain");
    expect(drain).toMatchObject({ code: 1, stderr: expect.stringContaining("dead_letter") });

    const service = project.start("run", "--no-metrics");
    await service.line(/could not be saved/);
    rmSync(project.folder.file(LETTERS), { recursive: true });
    await expect.poll(() => project.letters()).toEqual([BAD]);
  });

  it("ends a line that a crash has torn", async () => {
    const [project, api] = [await createProject(), await createApi()];
    await project.folder.write("in.jsonl", `${BAD}\n`);
    const input = { file: { path: "in.jsonl", format: "raw" } };
    await project.configure({ r: { input, output: { http: { url: api.url } } } });
    mkdirSync(project.folder.file(".mqb/mqb-route-r"), { recursive: true });
    writeFileSync(project.folder.file(LETTERS), '{"message_id":"01');

    await project.run("run", "--drain");
    expect(JSON.parse((await project.run("dlq", "list", "r", "--json")).stdout)).toMatchObject({ total: 1 });
  });
});

it.each([{}, { enable_nack: true }])("a stop saves what a memory topic with %j holds", async (options) => {
  const [project, api] = [await createProject(), await createApi()];
  const payloads = Array.from({ length: 30 }, (_, id) => `{"id":${id}}`);
  const queue = await project.queue(payloads);
  api.status = () => 503;
  await project.configure({
    feed: { input: { amqp: queue.amqp }, output: { memory: { topic: "t" } }, batch_size: 1 },
    r: { input: { memory: { topic: "t", ...options } }, output: { http: { url: api.url } }, batch_size: 1 },
  });

  const service = project.start("run", "--no-metrics");
  await service.line(/retrying/);
  expect((await service.kill("SIGTERM")).code).toBe(0);

  const unread = (await queue.rest()).split("\n").filter(Boolean);
  expect(new Set([...project.letters(), ...unread])).toEqual(new Set(payloads));

  api.status = () => 200;
  expect(await project.run("dlq", "replay", "r", "--all")).toMatchObject({ code: 0 });
  expect(api.accepted.toSorted()).toEqual(project.letters().toSorted());
});

describe("a short route with an invalid message", () => {
  it.each([
    ["its target", [], ""],
    ["a target that writes batches concurrently", [], "&columns=auto"],
    ["a step", [{ edit: { compute: { id: "number(id)" } } }], ""],
  ])("of a quorum queue in %s saves it and continues", async (_, steps, options) => {
    const project = await createProject();
    const { url, schema, client } = await createSchema();
    await client.query("CREATE TABLE t (id int)");
    const queue = await project.queue([FIRST, BAD, LAST], "quorum");
    await project.configure({ r: { from: queue.uri, steps, to: `${url}?table=${schema}.t${options}` } });

    const { stderr } = await project.run("run", "--drain");
    expect((await client.query("SELECT id FROM t ORDER BY id")).rows, stderr).toEqual([{ id: 1 }, { id: 3 }]);
    expect([project.letters(), await queue.rest()]).toEqual([[BAD], ""]);
    expect(stderr).not.toMatch(/reconnect|retrying|nacked/);
  });

  it("of a classic queue stops at it", async () => {
    const [project, api] = [await createProject(), await createApi()];
    const queue = await project.queue([BAD]);
    await project.configure({ r: { from: queue.uri, to: api.url } });

    expect(await project.run("run", "--drain")).toMatchObject({ code: 1 });
    expect([project.letters(), await queue.rest()]).toEqual([[], `${BAD}\n`]);
  });
});

describe("a message that matches no case of a switch", () => {
  const [DE, FR] = ['{"country":"de"}', '{"country":"fr"}'];
  const condition = "country == 'de'";

  it.each(["short form", "copy"])("stops a %s, and stays in its queue", async (form) => {
    const project = await createProject();
    const queue = await project.queue([DE, FR, DE]);
    await project.configure({ r: { from: queue.uri, to: { switch: { when: [{ if: condition, to: "de.jsonl" }] } } } });
    const copy = ["copy", queue.uri, `switch:?when=${encodeURIComponent(condition)}&to=de.jsonl`];

    const result = await project.run(...(form === "copy" ? copy : ["run"]), "--drain");
    expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining("give the switch a default") });
    expect([project.lines("de.jsonl"), await queue.rest()]).toEqual([[DE], `${FR}\n${DE}\n`]);
  });

  it.each([
    [{}, [FR]],
    [{ default: "null:" }, []],
  ])("in the long form with %j gives the letters %j", async (options, letters) => {
    const project = await createProject();
    const { amqp } = await project.queue([DE, FR, DE]);
    const when = [{ if: condition, to: { file: { path: "de.jsonl", format: "raw" } } }];
    await project.configure({ r: { input: { amqp }, output: { switch: { when, ...options } } } });

    await project.run("run", "--drain");
    expect([project.lines("de.jsonl"), project.letters()]).toEqual([[DE, DE], letters]);
  });
});

it.each([
  [undefined, []],
  ["file:dead.jsonl", []],
  [undefined, [{ deduplication: { key: "id" } }]],
])("a stop masks what core NATS has buffered, with dead_letter %s, after %j", async (dead, earlier) => {
  const [project, api] = [await createProject(), await createApi()];
  const [url, subject] = [requiredEnv("MQB_TEST_NATS_URL"), uniqueName()];
  const from = `${url}?subject=${subject}&no_jetstream=true`;
  await project.configure({
    r: { from, steps: [...earlier, { edit: { mask: "card" } }], to: api.url, dead_letter: dead },
  });
  api.status = () => 503;

  const service = project.start("run", "--no-metrics");
  await service.line(/Started 1/);
  const nats = await connect({ servers: url });
  for (let id = 0; id < 3000; id++) nats.publish(subject, JSON.stringify({ id, card: CARD }));
  await nats.drain();
  await service.line(/retrying/);
  await service.kill("SIGTERM");

  const file = dead ? "dead.jsonl" : LETTERS;
  expect(project.lines(file)).toHaveLength(3000);
  expect(project.lines(file).join()).not.toContain(CARD);

  api.status = () => 200;
  expect(await project.run("dlq", "replay", "r", "--all")).toMatchObject({ code: 0 });
  expect(new Set(api.accepted).size).toBe(3000);
});

it("a reconnect does not save the letters of a file's lines again", async () => {
  const [project, api] = [await createProject(), await createApi()];
  await project.folder.write("in.jsonl", `${[FIRST, BAD, BAD, LAST].join("\n")}\n`);
  const steps = [{ edit: { compute: { id: "number(id)" } } }];
  const route = { from: "in.jsonl", steps, to: api.url, dead_letter: "file:dead.jsonl", reconnect_interval_ms: 10 };
  await project.configure({ r: route });
  let refusals = 0;
  api.status = (body) => (body === LAST && refusals++ < 2 ? 401 : 200);

  project.start("run", "--no-metrics");
  await expect.poll(() => api.accepted).toContain(LAST);
  expect(project.letters("dead.jsonl")).toEqual([BAD, BAD]);
});
