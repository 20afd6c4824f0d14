import { getEventListeners } from "node:events";
import { expect, it } from "vitest";
import { AbortGroups } from "../src/http-client/abort-groups.ts";

it("aborts the remaining members through one listener, which ends with the last member", () => {
  const groups = new AbortGroups();
  const controller = new AbortController();
  const { signal } = controller;
  const aborted: string[] = [];
  const member = (name: string) => ({ abort: (reason: unknown) => void aborted.push(`${name} ${reason}`) });
  const [a, b] = [member("a"), member("b")];

  groups.add(signal, a);
  groups.delete(signal, a);
  expect(getEventListeners(signal, "abort")).toHaveLength(0);

  for (const each of [a, b, member("c")]) groups.add(signal, each);
  groups.delete(signal, b);
  expect(getEventListeners(signal, "abort")).toHaveLength(1);

  controller.abort("stopped");
  groups.add(signal, member("late"));
  expect(aborted).toEqual(["a stopped", "c stopped", "late stopped"]);
});
