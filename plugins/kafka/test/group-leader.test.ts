import { Session, systemClock } from "@mqb/core/plugin";
import { expect, it } from "vitest";
import type { KafkaClient } from "../src/client/client.ts";
import { consumerOptions } from "../src/options/consumer.ts";
import { decodeAssignment, encodeSubscription } from "../src/source/assignment.ts";
import { Membership } from "../src/source/membership.ts";

it("assigns the topics of all members, and keeps the previous count of a topic that a broker does not know", async () => {
  const known = new Map([
    ["mine", { error: 0, leaders: [1, 1] }],
    ["theirs", { error: 0, leaders: [1] }],
  ]);
  let assignments: { readonly memberId: string; readonly memberAssignment: Buffer }[] = [];
  const members = [
    { memberId: "a", memberMetadata: encodeSubscription(["mine"]) },
    { memberId: "b", memberMetadata: encodeSubscription(["theirs", "unknown"]) },
    { memberId: "c", memberMetadata: Buffer.from([0, 0, 0, 0, 0, 1, 0]) },
  ];
  const coordinator = {
    isLost: false,
    request: async (name: string, call: { groupAssignment: typeof assignments }) => {
      if (name === "JoinGroup")
        return { errorCode: 0, generationId: 1, groupProtocol: "range", leaderId: "a", memberId: "a", members };
      assignments = call.groupAssignment;
      return { errorCode: 0, memberAssignment: null };
    },
  };
  const client = {
    clock: systemClock,
    coordinator: async () => coordinator,
    topics: async (names: readonly string[]) =>
      new Map(names.map((name) => [name, known.get(name) ?? { error: 3, leaders: [] }])),
  } as unknown as KafkaClient;
  const membership = new Membership(client, {
    subscription: { topics: ["mine"], refresh: async () => {} },
    groupId: "g",
    isSubscriber: false,
    options: consumerOptions(null).options,
    session: new Session(),
    signal: new AbortController().signal,
    failed: () => {},
    onGenerationEnd: () => {},
  });
  const join = async () => {
    await membership.join();
    return assignments.map(({ memberId, memberAssignment }) => [memberId, [...decodeAssignment(memberAssignment)]]);
  };
  const expected = [
    ["a", [["mine", [0, 1]]]],
    ["b", [["theirs", [0]]]],
    ["c", []],
  ];
  expect(await join()).toEqual(expected);
  known.clear();
  expect(await join()).toEqual(expected);
});
