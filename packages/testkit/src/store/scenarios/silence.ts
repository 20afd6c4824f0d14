import { equal, ok } from "node:assert/strict";
import { describeError, kindOf } from "@mqb/core/plugin";
import { FaultProxy } from "../../fault-proxy.ts";
import { SILENCE_TIMEOUT_MS, SkippingClock, silenceExemption } from "../../silence.ts";
import { within } from "../../wait.ts";
import type { StoreScenario } from "../types.ts";

export const silence: StoreScenario = {
  name: "an operation on a silent connection ends within its deadline, and the same handle works afterwards",
  skipReason: ({ server, silence: settings }) =>
    server ? silenceExemption(settings) : "the store has no server to proxy",
  async run(lab) {
    const { server, silence: settings } = lab.subject;
    await using proxy = await FaultProxy.to(server!);
    const url = new URL(lab.target.via?.(proxy.address) ?? lab.target.url);
    if (!lab.target.via) url.host = `${proxy.address.host}:${proxy.address.port}`;
    if (settings && "shorten" in settings) settings.shorten(url);
    const clock = new SkippingClock();
    const store = await lab.open(undefined, { url: url.href, clock });
    await store.putMany([{ key: "before", value: Buffer.from("1") }]);
    // Concurrent operations fill a pool, none of whose connections may be used again.
    await Promise.all([1, 2, 3].map(() => store.getMany(["before"])));
    ok(proxy.accepted > 0, "the store does not connect through the proxy");

    proxy.abandon();
    let hasEnded = false;
    const writing = Promise.allSettled([store.putMany([{ key: "during", value: Buffer.from("2") }])]).finally(() => {
      hasEnded = true;
    });
    await clock.skipUntil(() => hasEnded, "the end of the write", SILENCE_TIMEOUT_MS);
    const [result] = await writing;
    if (result.status === "rejected")
      equal(kindOf(result.reason, "connection"), "connection", describeError(result.reason));

    const [before, during] = await within(store.getMany(["before", "during"]), "a read after the silence");
    equal(Buffer.from(before!.value).toString(), "1");
    if (result.status === "fulfilled") ok(during, "putMany has resolved");
    await within(store.close(), "closing the store");
  },
};
