import { describe, expect, it, vi } from "vitest";
import type { Resource } from "../src/connector/provision.ts";
import { provision, Session } from "../src/index.ts";
import type { ProvisionContext } from "../src/unstable.ts";

function setup(overrides: Partial<ProvisionContext> = {}) {
  const context: ProvisionContext = {
    session: new Session(),
    side: "output",
    drain: undefined,
    target: "q",
    ...overrides,
  };
  const create = vi.fn(async (): Promise<string | undefined> => "created");
  const open = (found?: string, more: Partial<Resource<string | undefined>> = {}) =>
    provision(context, { name: "the queue", find: async () => found, create, ...more });
  return { create, open };
}

describe("provision", () => {
  it.each([undefined, "found"])("does not create a resource again that was deleted (first: %s)", async (first) => {
    const { open } = setup();
    expect(await open(first)).toBe(first ?? "created");
    await expect(open()).rejects.toMatchObject({ code: "MQB_NOT_FOUND", kind: "connection" });
    expect(await open("repaired")).toBe("repaired");
    expect(await open(undefined, { isTransient: true })).toBe("created");
  });

  it("retries a creation that failed or that the server defers", async () => {
    const { open, create } = setup();
    create.mockRejectedValueOnce(new Error("timeout")).mockResolvedValueOnce(undefined);
    await expect(open()).rejects.toThrow("timeout");
    expect([await open(), await open()]).toEqual([undefined, "created"]);
  });

  it("creates only a position for the input of a drain", async () => {
    const { open } = setup({ side: "input", drain: {} });
    await expect(open()).rejects.toThrow("a drain does not create the queue");
    expect(await open(undefined, { isPosition: true })).toBe("created");
  });
});
