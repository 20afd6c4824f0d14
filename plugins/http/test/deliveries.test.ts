import { type Disposition, Message } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { HttpDelivery } from "../src/source/consumer.ts";
import type { Entry } from "../src/source/entry.ts";

function entry(
  log: string[],
  name: string,
  settle: (disposition: Disposition | undefined) => Promise<void> | undefined,
) {
  const nothing = (): void => {};
  const abort = (): void => void log.push(`aborted ${name}`);
  const message = new Message(name);
  return {
    message,
    since: 0,
    isCanceled: false,
    isStreamed: false,
    discarded: () => {},
    accepted: nothing,
    reject: nothing,
    settle,
    abort,
  } satisfies Entry;
}

describe("the responses of one delivery", () => {
  it("are all written even if one fails, and the commit waits for slow ones", async () => {
    const log: string[] = [];
    let write: () => void = () => {};
    const slow = new Promise<void>((resolve) => {
      write = resolve;
    });
    const delivered = new Set<HttpDelivery>();
    const delivery = new HttpDelivery(
      [
        entry(log, "a", () => {
          throw new Error("invalid header");
        }),
        entry(log, "b", () => Promise.reject(new Error("later"))),
        entry(log, "c", () => slow.then(() => void log.push("written c"))),
        entry(log, "d", () => void log.push("written d") as undefined),
      ],
      delivered,
    );
    delivered.add(delivery);
    const commit = delivery.commit().then(() => log.push("committed"));
    expect(log).toEqual(["aborted a", "written d"]);
    write();
    await commit;
    expect(log).toEqual(["aborted a", "written d", "aborted b", "written c", "committed"]);
  });
});
