import { expect, it } from "vitest";
import { createProject, jsonLines, readings, WINDOW } from "./project.ts";

const ROUTE = { from: "in.jsonl", steps: [{ window: WINDOW }], to: "out.jsonl", on_error: "drop" };

async function check(routes: object) {
  const project = await createProject();
  await project.configure(routes);
  return await project.run("check");
}

it.each([
  ["updated_at", false],
  ["LastModified", false],
  ["row_version", false],
  ["lastEdited", false],
  ["id", true],
  ["created_at", true],
  ["exchange_seq", true],
  ["credit_id", true],
])("a cursor on %s is accepted: %s", async (column, isAccepted) => {
  const { code, output } = await check({ r: { ...ROUTE, from: `sqlite://in.db?table=t&cursor_column=${column}` } });

  expect([code === 0, output.includes("would be counted again")]).toEqual([isAccepted, !isAccepted]);
});

it.each([
  ["window_start", false],
  ["window_start,sensor", true],
  ["sensor", true],
  ["window_start,device", true],
])("a target with the key %s is accepted: %s", async (key, isAccepted) => {
  const { code, output } = await check({ r: { ...ROUTE, to: `sqlite://out.db?table=t&key=${key}` } });

  expect([code === 0, output.includes("the target's key lacks sensor")]).toEqual([isAccepted, !isAccepted]);
});

it("refuses two routes that name one table", async () => {
  const steps = [{ window: { ...WINDOW, store: "sqlite:w.db?table=w" } }];

  const { output } = await check({
    a: { ...ROUTE, steps },
    b: { ...ROUTE, steps, from: "b.jsonl", to: "b-out.jsonl" },
  });

  expect(output).toContain('routes "a" and "b" would share the rows');
});

it("resets the checkpoint of a route with stored totals only by force", async () => {
  const project = await createProject();
  await project.folder.write("in.jsonl", jsonLines(readings(5, 1)));
  await project.configure({ r: ROUTE });
  await project.succeed("run", "--drain");

  const refused = await project.run("checkpoint", "reset", "--route", "r");

  expect(refused.code).not.toBe(0);
  expect(refused.output).toMatch(/to its totals in sqlite:.*window\.db\?table=mqb_window_r/);
  await project.succeed("checkpoint", "show", "--route", "r");
  await project.succeed("checkpoint", "reset", "--route", "r", "--force");
});
