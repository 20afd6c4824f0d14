import { describe, expect, it } from "vitest";
import { testBridge, testCollection, testDatabase, WAIT_MS } from "./servers.ts";

const db = testDatabase();
const exists = async (name: string) => (await db.listCollections({ name }).toArray()).length > 0;

describe("a missing collection", () => {
  it.each(["delete", "snapshot", "capture_all"])(
    "fails a drain with consume: %s, and is not created",
    async (consume) => {
      const { collection, endpoint } = testCollection(db);
      await expect(testBridge().drain({ input: endpoint({ consume }) })).rejects.toMatchObject({
        code: "MQB_NOT_FOUND",
      });
      expect(await exists(collection.collectionName)).toBe(false);
    },
  );

  it("is not created again by a running output, which resumes after the repair", async () => {
    const [from, to] = [testCollection(db), testCollection(db)];
    const createTarget = () => to.collection.createIndex({ n: 1 }, { unique: true });
    await createTarget();
    const route = await testBridge().start({ input: from.endpoint({ consume: "delete" }), output: to.endpoint() });
    await to.collection.drop();
    await from.collection.insertOne({ n: 1 });
    await expect.poll(() => route.status().error).toContain("was deleted");
    expect(await exists(to.collection.collectionName)).toBe(false);
    await createTarget();
    await expect.poll(() => to.collection.countDocuments(), { timeout: WAIT_MS }).toBe(1);
  });
});
