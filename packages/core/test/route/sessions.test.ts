import { expect, it } from "vitest";
import { type Session, sessionKey } from "../../src/index.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { harness } from "../fakes/harness.ts";
import { middleware } from "../fakes/plugin.ts";
import { FakePublisher } from "../fakes/publisher.ts";

const VISITS = sessionKey<number>("visits");
const HELD = sessionKey<AsyncDisposable>("held");

it("a session is kept per config path across reconnects", async () => {
  const seen: string[] = [];
  const note = (name: string, session: Session): void => {
    const visits = (session.get(VISITS) ?? 0) + 1;
    session.set(VISITS, visits);
    seen.push(`${name} ${visits}`);
  };
  let connections = 0;
  const { route, clock } = harness({
    consumer: ({ session }) => {
      note("input", session);
      connections += 1;
      return new FakeConsumer(connections < 3 ? [new Error("away")] : []);
    },
    publisher: ({ session }) => {
      note("output", session);
      return new FakePublisher();
    },
    middlewares: {
      m: middleware({
        output: (inner, _, { session }) => {
          note("middleware", session);
          return inner;
        },
      }),
    },
    route: { output: { sink: {}, middlewares: ["m", "m"] } },
  });
  await route.start();
  await clock.advance(60_000);
  expect(seen).toEqual([1, 2, 3].flatMap((n) => [`output ${n}`, `middleware ${n}`, `middleware ${n}`, `input ${n}`]));
  await clock.run(route.stop());
});

it("a session's values are disposed of once, when the route ends", async () => {
  const disposed: string[] = [];
  const holder = (name: string): AsyncDisposable => ({ [Symbol.asyncDispose]: async () => void disposed.push(name) });
  let connections = 0;
  const input = new FakeConsumer();
  const { route, clock } = harness({
    consumer: ({ session }) => {
      connections += 1;
      session.ensure(HELD, () => holder("input"));
      return connections < 3 ? new FakeConsumer([new Error("away")]) : input;
    },
    publisher: ({ session }) => {
      session.set(sessionKey<string>("plain"), "value");
      session.ensure(HELD, () => holder("output"));
      return new FakePublisher();
    },
  });
  await route.start();
  await clock.advance(60_000);
  expect([connections, disposed]).toEqual([3, []]);
  await clock.run(route.stop());
  expect([input.closed, disposed.toSorted()]).toEqual([1, ["input", "output"]]);
});

it("a hanging session disposal delays the end of the route by at most two seconds", async () => {
  const { route, clock, log } = harness({
    consumer: ({ session }) => {
      session.set(HELD, { [Symbol.asyncDispose]: () => new Promise(() => {}) });
      session.set(sessionKey<AsyncDisposable>("broken"), {
        [Symbol.asyncDispose]: () => Promise.reject(new Error("no")),
      });
      return new FakeConsumer();
    },
  });
  await route.start();
  const before = clock.monotonic();
  expect(await clock.run(route.stop())).toMatchObject({ outcome: "stopped" });
  expect(clock.monotonic() - before).toBe(2000);
  expect(log.at("warn").join()).toMatch(/did not close within 2000 ms.*failed: no/);
});
