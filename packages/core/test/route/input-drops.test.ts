import { expect, it } from "vitest";
import { coreErrors } from "../../src/errors/errors.ts";
import { Accounting, Drops } from "../../src/route/status/accounting.ts";
import { FakeLogger } from "../fakes/logger.ts";

const broken = coreErrors.HANDLER_FAILED({});

it("messages dropped by an input middleware are reported with their cause", () => {
  const log = new FakeLogger();
  const drops = new Drops(log);
  const route = new Accounting(undefined, { drops });
  const connection = new Accounting(route);
  connection.receive(5);
  connection.drop(3, "id-7", broken);
  connection.drop(1, "id-9", broken);
  connection.settle("delivered", 1);
  expect(drops.list()).toEqual([{ code: broken.code, count: 4, cause: broken.message }]);
  expect(route.snapshot()).toMatchObject({ received: 5, dropped: 4, delivered: 1, inFlight: 0 });
  const texts = log.at("error");
  expect(texts[0]).toContain("dropped message id-7 and 2 more:");
  expect(texts[1]).toContain("dropped message id-9:");
});

it("late drops from a closed connection are not reported", () => {
  const drops = new Drops(new FakeLogger());
  const connection = new Accounting(new Accounting(undefined, { drops }));
  connection.close(true);
  connection.drop(1, "id-1", broken);
  expect(drops.list()).toEqual([]);
});
