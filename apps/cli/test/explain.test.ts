import { readdirSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { ROUTE } from "./support/folder.ts";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();

const ORDERS = `routes:
  orders:
    description: all orders
    input: { file: { path: in.jsonl }, middlewares: [{ delay: { delay_ms: 1 } }, { metrics: {} }] }
    output:
      file: { path: out.jsonl }
      middlewares:
        - retry: {}
        - dlq: { endpoint: { file: { path: rejected.jsonl } } }
  ticks: { input: { memory: { topic: ticks } }, concurrency: 3, exit_on_empty: true }
`;

describe("mqb explain", () => {
  it("lists the steps in execution order", async () => {
    folder.write("config.yml", ORDERS);
    const { code, stdout } = await folder.mqb(["explain", "orders", "--json"]);
    expect(code).toBe(0);
    const route = JSON.parse(stdout).routes[0].explanation;
    expect(route.steps.map((step: { path: string }) => step.path)).toEqual([
      "input.file",
      "input.middlewares[1].metrics",
      "input.middlewares[0].delay",
      "output.middlewares[1].dlq",
      "output.middlewares[1].dlq.endpoint.file",
      "output.middlewares[0].retry",
      "output.file",
    ]);
    expect(route.guarantee).toEqual({
      level: "at_least_once",
      reason: "the file target may write a repeated message twice",
      required: null,
    });
    expect(readdirSync(folder.path)).toEqual(["config.yml"]);
  });

  it("derives duplicates, losses, drain, stop and reconnect from the capabilities", async () => {
    folder.write("config.yml", ORDERS);
    const { stdout } = await folder.mqb(["explain"]);
    const [orders = "", ticks = ""] = stdout.split("route ticks");
    expect(orders).toMatch(/^route orders: all orders\n/);
    expect(orders).toContain("A failed send returns through retry, then dlq.");
    expect(orders).toContain('`dlq` sends them to "file"');
    expect(orders).toContain("Unfinished messages are redelivered");
    expect(orders).toContain("written but not yet acknowledged");
    expect(ticks).toContain("at_most_once");
    expect(ticks).toContain('the input "memory" does not redeliver');
    expect(ticks).toContain("without `dead_letter` or `dlq` they are logged, counted and dropped");
    expect(ticks).toContain("This route drains: it ends when the input");
    expect(ticks).toContain("A batch may reach the output before an older one");
  });

  it("shows the identifying settings of an endpoint without secrets", async () => {
    folder.write("config.yml", ROUTE.replace("in.jsonl", '"db://u:geheim-1@h/in.jsonl"'));
    const { stdout } = await folder.mqb(["explain"]);
    expect(stdout).toContain("(path: out.jsonl)");
    expect(stdout).toContain("***");
    expect(stdout).not.toContain("geheim");
  });

  it("suggests a name for an unknown route, and reports a route that cannot start", async () => {
    folder.write("config.yml", ORDERS);
    const unknown = await folder.mqb(["explain", "order"]);
    expect([unknown.code, unknown.stderr]).toEqual([1, expect.stringContaining('did you mean "orders"?')]);
    folder.write("config.yml", ORDERS.replace("retry: {}", "retry: { attempts: 3 }"));
    const invalid = await folder.mqb(["explain"]);
    expect(invalid.code).toBe(1);
    expect(invalid.stdout).toMatch(/route orders\n\n {2}It cannot start:\n.*"attempts"/);
    expect(invalid.stdout).toContain("route ticks");
  });
});

it("names the middleware that weakens the guarantee", async () => {
  const join = "middlewares: [{ weak_join: { group_by: k, expected_count: 2, timeout_ms: 10, ack: on_receive } }]";
  folder.write("config.yml", ROUTE.replace("in.jsonl }", `in.jsonl }, ${join}`));
  expect((await folder.mqb(["explain"])).stdout).toContain('at_most_once: the step "weak_join"');
});
