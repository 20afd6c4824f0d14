import { existsSync } from "node:fs";
import { expect, it, vi } from "vitest";
import { createProject, jsonLines } from "./project.ts";

/** Fails for order 1 until the file `fixed` exists. */
const HANDLER = `import { existsSync } from "node:fs";
export default (message) => {
  if (message.json().id === 1 && !existsSync("fixed")) throw new Error("not yet");
  return message;
};
`;
const ORDERS = [
  { id: 1, customer: "a" },
  { id: 2, customer: "b" },
  { id: 3, customer: "a" },
];
const RETRY = { after: ["1h", "1d"], key: "customer" };
const ROUTE = { from: "in.jsonl", handler: { file: "./ship.mjs", pure: true }, to: "out.jsonl", retry: RETRY };
const WITH_LETTERS = { ...ROUTE, dead_letter: "dead.jsonl" };
const DRAIN = ["run", "--drain", "--no-metrics"];

async function projectWith(route: object) {
  const project = await createProject();
  await project.folder.write("ship.mjs", HANDLER);
  await project.folder.write("in.jsonl", jsonLines(ORDERS));
  await project.configure({ ship: route });
  return project;
}

/** Runs the route with its API, on a free port. */
async function serve(project: Awaited<ReturnType<typeof createProject>>) {
  const mqb = project.start("run", "--no-metrics", "--config-str", "ui_addr: 127.0.0.1:0");
  const url = await vi.waitFor(() => /http:\/\/127\.0\.0\.1:\d+/.exec(mqb.stdout + mqb.stderr)![0], 20_000);

  const call = async (operation: string, input: object = {}) => {
    const request = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(input) };
    return (await (await fetch(`${url}/api/v1/${operation}`, request)).json()) as Record<string, unknown>;
  };
  const reaches = (status: object) =>
    vi.waitFor(async () => expect(await call("route_status", { name: "ship" })).toMatchObject(status), 20_000);
  return { pid: String(mqb.pid), call, reaches };
}

it("check and explain give the attempts, the table, the key and the end, but no password", async () => {
  const store = "postgres://app:hunter22@localhost/shop";
  const project = await projectWith({
    ...WITH_LETTERS,
    max_attempts: 6,
    retry: { ...RETRY, after: ["1s", "1h"], store },
  });

  for (const command of ["check", "explain"]) {
    const { output } = await project.succeed(command);
    expect(output).toContain("attempt 2 after 1s, attempts 3 to 6 after 1h each.");
    expect(output).toContain("For a delay up to 10s, a message waits in memory");
    expect(output).toContain("the table mqb_retry_ship of postgres://app:***@localhost/shop.");
    expect(output).toContain("The key is customer.");
    expect(output).toContain("If attempt 6 fails, it becomes a dead letter.");
    expect(output).not.toContain("hunter22");
  }
});

it.each([
  ["a stored message of a drain", { ...ROUTE, exit_on_empty: true }, "There is no last attempt"],
  ["a drain in memory", { ...ROUTE, exit_on_empty: true, retry: ["1s"] }, "If attempt 2 fails, the route fails"],
  ["a queue", { from: "amqp://localhost?queue=a", to: "out.jsonl", retry: ["1s"] }, "There is no last attempt"],
  [
    "a queue with max_attempts",
    { from: "amqp://localhost?queue=a", to: "out.jsonl", retry: ["1s"], max_attempts: 2 },
    "it is nacked",
  ],
])("explain says how the attempts end without dead_letter for %s", async (_, route, expected) => {
  expect((await (await projectWith(route)).succeed("explain")).stdout).toContain(expected);
});

it("check refuses two users of one table", async () => {
  const project = await createProject();
  const route = (name: string, store: string) => ({
    from: `${name}.jsonl`,
    to: "null:",
    retry: { after: ["1h"], store },
  });
  const [shared, named] = ["sqlite:state.db", "sqlite:state.db?table=rows"];
  const steps = [{ window: { every: "1m", fields: { n: "count" }, store: named } }];

  for (const routes of [
    { "a-b": route("a", shared), a_b: route("b", shared) },
    { a: route("a", named), b: route("b", named) },
    { a: { ...route("a", named), steps, dead_letter: "late.jsonl" } },
  ]) {
    await project.configure(routes);
    expect((await project.run("check")).stdout).toContain("MQB_LINT_STORE_NAME");
  }

  await project.configure({ a: route("a", shared), b: route("b", shared) });
  await project.succeed("check");
});

it("a drain stores what fails and says so, and doctor and checkpoint work on the route", async () => {
  const project = await projectWith(ROUTE);

  expect((await project.succeed(...DRAIN)).output).toContain("2 message(s) wait");
  expect((await project.succeed(...DRAIN)).output).toContain("2 message(s) wait");
  expect(project.read("out.jsonl")).toEqual([ORDERS[1]]);

  expect((await project.succeed("doctor")).stdout).toContain("the table mqb_retry_ship exists");
  expect((await project.succeed("checkpoint", "show", "--route", "ship")).stdout).toContain(
    `${jsonLines(ORDERS).length}`,
  );
});

it("a test and a dry run make all attempts at once, without the store", async () => {
  const project = await projectWith({ ...WITH_LETTERS, retry: { ...RETRY, store: "sqlite:waiting.db" } });
  const [first, ...others] = ORDERS.map((payload) => ({ payload }));
  const test = { name: "fails", input: [first, ...others], output: others, dead_letters: [first] };
  await project.folder.write("mqb.test.yaml", JSON.stringify({ tests: [test] }));

  await project.succeed("test");
  const { stdout } = await project.succeed("run", "--dry-run");

  expect(stdout).toMatch(/1\. dead-lettered: .*not yet.*2\. delivered.*3\. delivered/s);
  expect(existsSync(project.folder.file("waiting.db"))).toBe(false);
});

it("a dead letter of such a route can be replayed, also after the delays have changed", async () => {
  const project = await projectWith({ ...WITH_LETTERS, max_attempts: 1 });
  await project.succeed(...DRAIN);

  await project.folder.write("fixed", "");
  await project.configure({ ship: { ...WITH_LETTERS, retry: { ...RETRY, after: ["2h"] } } });
  await project.succeed("dlq", "replay", "ship", "--all");

  expect(project.read("out.jsonl")).toEqual([ORDERS[1], ORDERS[2], ORDERS[0]]);
});

it("the status and the metrics count the waiting messages, through route_send and a reload", async () => {
  const project = await projectWith(WITH_LETTERS);
  const { pid, call, reaches } = await serve(project);
  await reaches({ healthy: true, waiting: { messages: 2, since_ms: expect.any(Number) }, messages: { postponed: 2 } });

  const send = (customer: string) => call("route_send", { name: "ship", payload: JSON.stringify({ id: 4, customer }) });
  expect(await send("a")).toMatchObject({ acknowledged: true, outcome: "postponed" });
  expect(await send("b")).toMatchObject({ outcome: "delivered" });
  await reaches({ waiting: { messages: 3 } });

  const { text } = await call("metrics");
  expect(text).toContain('mqb_route_waiting_messages{route="ship"} 3');
  expect(text).toMatch(/mqb_route_oldest_waiting_age_seconds\{route="ship"\} \d+\.?\d*\n/);
  expect(text).toContain('mqb_route_messages_total{route="ship",outcome="postponed"} 3');
  expect(text).toContain('mqb_route_messages_total{route="ship",outcome="dead_lettered"} 0');

  const note = `ship [${pid}]: 3 messages waiting for a retry, the oldest for`;
  expect((await project.succeed("top", "--once", "--pid", pid, "--interval", "0.1")).stdout).toContain(note);
  await vi.waitFor(async () => expect((await project.succeed("status")).stdout).toContain(note), 20_000);

  await project.configure({ ship: { ...WITH_LETTERS, retry: { ...RETRY, after: ["2h"] } } });
  expect(await call("config_reload")).toMatchObject({ changed: ["ship"], failed: [] });
  await reaches({ state: "running", waiting: { messages: 3 } });
  expect((await call("route_explain", { name: "ship" }))["retry"]).toContainEqual(expect.stringContaining("after 2h"));
});

it("a scheduled run stores what fails, and a later one delivers it", async () => {
  const project = await projectWith({ ...ROUTE, retry: { ...RETRY, after: ["10001ms"] }, schedule: "* * * * * *" });
  const { reaches } = await serve(project);
  await reaches({ messages: { delivered: 1, postponed: 2 }, schedule: { last: { outcome: "completed" } } });

  await project.folder.write("fixed", "");
  await reaches({ messages: { delivered: 3 }, schedule: { runs: { failed: 0 } } });
  expect(project.read("out.jsonl")).toEqual([ORDERS[1], ORDERS[0], ORDERS[2]]);
});
