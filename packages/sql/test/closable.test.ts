import { describe, expect, it } from "vitest";
import type { SqlDatabase } from "../src/contract/database.ts";
import { Closable } from "../src/state/table-store.ts";

function closable(): { database: Closable; done: string[] } {
  const done: string[] = [];
  const close = async (): Promise<void> => void done.push("close");
  return { database: new Closable({ close } as Partial<SqlDatabase> as SqlDatabase), done };
}

describe("closing the database of a store", () => {
  it("waits for operations in flight", async () => {
    const { database, done } = closable();
    let unblock!: () => void;
    const held = new Promise<void>((resolve) => {
      unblock = resolve;
    });
    const work = database.use(async () => {
      await held;
      done.push("work");
    });
    const closing = database.close();
    unblock();
    await Promise.all([closing, work]);
    expect(done).toEqual(["work", "close"]);
  });

  it("completes even if the server does not respond", async () => {
    const { database, done } = closable();
    void database.use(() => new Promise(() => {}));
    await database.close();
    expect(done).toEqual(["close"]);
  });
});
