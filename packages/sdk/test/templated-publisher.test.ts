import { fakeContext } from "@mqb/testkit";
import { expect, it, vi } from "vitest";
import { batchOf, Destination, errors, Message } from "../src/index.ts";
import { pathProblem, TemplatedPublisher } from "../src/unstable.ts";
import { never } from "./support.ts";

const batch = (...names: (string | number | null)[]) =>
  batchOf(names.map((to, n) => new Message(JSON.stringify({ to, n }))));

function setUp() {
  const written = new Map<string, number[]>();
  const state = { open: 0, peak: 0 };
  const publisher = new TemplatedPublisher(
    {
      destination: new Destination("${payload:to}", { ...fakeContext(), target: "fake" }, (name) =>
        name === "bad" ? "it is bad" : undefined,
      ),
      target: "fake",
      async open(name) {
        await Promise.resolve();
        if (name === "missing") throw errors.INVALID_CONFIG({ target: name });
        state.peak = Math.max(state.peak, ++state.open);
        let closed = false;
        return {
          async send(part) {
            await Promise.resolve();
            if (closed || name === "down") throw errors.CLOSED({ target: name });
            written.set(name, [
              ...(written.get(name) ?? []),
              ...Array.from(part, (one) => (one.json() as { n: number }).n),
            ]);
            return undefined;
          },
          async close() {
            closed = true;
            state.open--;
          },
        };
      },
    },
    fakeContext(),
  );
  return { publisher, written, state };
}

it("keeps the order per destination across concurrent sends", async () => {
  const { publisher, written } = setUp();
  await Promise.all([publisher.send(batch("a", "b", "a", "c"), never), publisher.send(batch("c", "a"), never)]);
  expect(Object.fromEntries(written)).toEqual({ a: [0, 2, 1], b: [1], c: [3, 0] });
});

it("fails a message permanently only for an invalid name", async () => {
  const outcomes = await setUp().publisher.send(batch("bad", null, "down", "a", "missing"), never);
  const kinds = ["permanent", "permanent", "connection", undefined, "connection"];
  expect(outcomes).toMatchObject(kinds.map((kind) => (kind ? { error: { kind } } : { type: "accepted" })));
});

it("limits the open destinations, even within one batch", async () => {
  const { publisher, written, state } = setUp();
  await publisher.send(batch(...Array.from({ length: 600 }, (_, n) => n)), never);
  await publisher.close();
  expect([written.size, state]).toEqual([600, { open: 0, peak: 512 }]);
});

it.each([
  ["../out/eu/a.csv", true],
  ["../out/../a.csv", false],
  ["../out//a.csv", false],
  ["../out/eu/x/a.csv", false],
  ["../out/eu/.a.csv", false],
  ["../out/e\0/a.csv", false],
  ["../out/..\\x/a.csv", false],
])("the path %j is safe: %s", (path, isSafe) => {
  expect(pathProblem(path, "../out/${metadata:a/b}/${payload:id}.csv") === undefined).toBe(isSafe);
});

it("does not let a value choose a drive on Windows", () => {
  const platform = vi.spyOn(process, "platform", "get").mockReturnValue("win32");
  const problem = pathProblem("D:a.csv", "${payload:id}.csv");
  platform.mockRestore();
  expect(problem).toContain("Windows");
});
