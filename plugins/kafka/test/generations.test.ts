import { systemClock } from "@mqb/core/plugin";
import { expect, it } from "vitest";
import type { KafkaClient } from "../src/client/client.ts";
import { consumerOptions } from "../src/options/consumer.ts";
import { AssignedPartitions } from "../src/source/assigned.ts";
import { encodeAssignment } from "../src/source/assignment.ts";
import { Generations } from "../src/source/generations.ts";
import { type GenerationEnd, GroupMember, type Joined } from "../src/source/group.ts";

const NOTHING_TO_COMMIT = { add() {}, hold() {}, resume() {}, flush: async () => {} };

/** A member that passes through these generations and is assigned partition 0 in each. */
function memberIn(numbers: readonly number[], joined: (member: GroupMember) => void) {
  const remaining = [...numbers];
  const responses: Record<string, () => object> = {
    JoinGroup: () => ({ errorCode: 0, generationId: remaining.shift(), leaderId: "other", memberId: "m", members: [] }),
    SyncGroup: () => ({ errorCode: 0, memberAssignment: encodeAssignment(new Map([["t", [0]]])) }),
  };
  const broker = { isLost: false, request: async (name: string) => responses[name]!() };
  const client = { clock: systemClock, coordinator: async () => broker } as unknown as KafkaClient;
  const assigned = new AssignedPartitions();
  const { options } = consumerOptions(null);
  const settings = {
    groupId: "g",
    subscription: { topics: ["t"] },
    options,
    counts: async () => new Map(),
    memberId: "",
    saveMemberId() {},
  };
  const member = new GroupMember(client, settings);
  let stopped = false;
  const onGenerationEnd = async (): Promise<GenerationEnd> => {
    stopped = remaining.length === 0;
    return "rebalance";
  };
  const generations = new Generations({
    client,
    settings: { ...settings, isSubscriber: false, addsSourceMetadata: true },
    draining: false,
    subscription: { incarnationsOf: async () => new Map() },
    membership: {
      member,
      join: async (): Promise<Joined> => {
        const response = await member.join();
        joined(member);
        return response;
      },
      untilGenerationEnds: onGenerationEnd,
      stopHeartbeats() {},
    },
    assigned,
    commits: NOTHING_TO_COMMIT,
    subscriberPositions: new Map([["0 t", 5]]),
    signal: new AbortController().signal,
    isStopped: () => stopped,
    onAssigned() {},
    onRebalance() {},
  } as unknown as ConstructorParameters<typeof Generations>[0]);
  return { generations, assigned, member };
}

it.each([
  [2, "kept"],
  [3, "lost"],
])("generation %i after 1: a partition is %s before anything is committed under it", async (next, result) => {
  const observed: number[] = [];
  const onAssigned: (readonly [number, string])[] = [];
  const { generations, assigned, member } = memberIn([1, next], ({ generation }) => observed.push(generation));
  const { begin } = member;
  member.begin = (joined) => {
    const first = assigned.partitions.get("0 t");
    onAssigned.push([joined.generation, first ? "kept" : "lost"]);
    begin.call(member, joined);
  };
  await generations.run();
  // A generation applies only after `begin`.
  expect(observed).toEqual([-1, 1]);
  expect(onAssigned).toEqual([
    [1, "lost"],
    [next, result],
  ]);
  expect(member.generation).toBe(next);
});
