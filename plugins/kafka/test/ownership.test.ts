import { Session } from "@mqb/core/plugin";
import { FakeClock } from "@mqb/testkit";
import { expect, it } from "vitest";
import { CODE } from "../src/classify.ts";
import type { KafkaClient } from "../src/client/client.ts";
import { consumerOptions } from "../src/options/consumer.ts";
import { AssignedPartitions } from "../src/source/assigned.ts";
import { encodeAssignment } from "../src/source/assignment.ts";
import { Generations, type GenerationsHost } from "../src/source/generations.ts";
import { Membership } from "../src/source/membership.ts";

/**
 * A member with the default timeouts and one delivery in flight.
 * @param heartbeat The error code of the first generation's heartbeats, or `undefined` if they get no response.
 */
async function busyMember(heartbeat: number | undefined) {
  const clock = new FakeClock();
  const events: string[] = [];
  const record = (event: string) => () => void events.push(event);
  let generationId = 0;
  const responses: Record<string, () => object> = {
    JoinGroup: () => ({ errorCode: 0, generationId: ++generationId, leaderId: "other", memberId: "m" }),
    SyncGroup: () => ({ errorCode: 0, memberAssignment: encodeAssignment(new Map([["t", [0]]])) }),
    Heartbeat: () => (heartbeat === undefined ? new Promise(() => {}) : { errorCode: heartbeat }),
  };
  const client = {
    clock,
    coordinator: async () => ({ request: async (name: string) => responses[name]!() }),
    withFailover: (operation: () => unknown) => operation(),
  } as unknown as KafkaClient;
  const { signal } = new AbortController();
  const settings = { groupId: "g", options: consumerOptions(null).options };
  const assigned = new AssignedPartitions();
  const generations: Generations = new Generations({
    client,
    settings,
    signal,
    assigned,
    subscription: { incarnationsOf: async () => new Map() },
    ownership: { release: record("release"), lose: record("lose"), resume: record("resume") },
    membership: new Membership(client, {
      ...settings,
      isSubscriber: false,
      signal,
      subscription: { topics: ["t"], async refresh() {} },
      session: new Session(),
      failed: record("fail"),
      onGenerationEnd: (reason) => generations.onGenerationEnd(reason),
    }),
    commits: { hold() {}, resume() {}, async flush() {} },
    subscriberPositions: new Map([["0 t", 0]]),
    isStopped: () => false,
    onAssigned() {},
    onRebalance() {},
  } as unknown as GenerationsHost);
  generations.run().catch(record("fail"));
  await clock.advance(1);

  const partition = assigned.partitions.get("0 t")!;
  const span = partition.acks.deliver({ partition, runs: [], offsets: [0], next: 1, transacted: 0 }, 1);
  async function commit(): Promise<void> {
    partition.settle(span, undefined);
    assigned.removeRevoked(partition);
    generations.wake();
    await clock.advance(1);
  }
  return { clock, events, commit };
}

it("waits minutes for a started write in a rebalance", async () => {
  const { clock, events, commit } = await busyMember(CODE.REBALANCE_IN_PROGRESS);
  await clock.advance(240_000);
  expect(events).toEqual(["release"]);
  await commit();
  expect(events).toEqual(["release", "resume"]);
});

it("aborts the write before the rebalance times out, and fails if the delivery is not returned", async () => {
  const { clock, events } = await busyMember(CODE.REBALANCE_IN_PROGRESS);
  await clock.advance(290_000);
  expect(events).toEqual(["release", "lose", "fail"]);
});

it.each([
  ["is evicted", CODE.UNKNOWN_MEMBER_ID, 3000],
  ["gets no response for a session", undefined, 45_000],
  ["finds no coordinator for a session", CODE.NOT_COORDINATOR, 45_000],
])("aborts the work of a member that %s, and resumes once it is returned", async (_, heartbeat, afterMs) => {
  const { clock, events, commit } = await busyMember(heartbeat);
  await clock.advance(afterMs - 100);
  expect(events).toEqual([]);
  await clock.advance(1000);
  expect(events).toEqual(["lose"]);
  await commit();
  expect(events).toEqual(["lose", "resume"]);
});
