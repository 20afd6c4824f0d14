import { Message } from "@mqb/sdk";
import { type Address, type EnvironmentFault, type TestTarget, testConnector } from "@mqb/testkit";
import { type Binary, UUID } from "mongodb";
import { afterAll, describe, it, vi } from "vitest";
import plugin from "../src/index.ts";
import { type Doc, MONGODB_URL, testDatabase, uniqueName, WAIT_MS } from "./servers.ts";

interface Target extends TestTarget {
  readonly collection: string;
}

/** Applies only behind a proxy, whose scenarios lose readers and tolerate duplicates. */
const REDELIVERY_TIMEOUT_MS = 2000;

const db = testDatabase();
const { hostname: host, port } = new URL(MONGODB_URL);
const server = { host, port: Number(port) };
await db.command({ createUser: "app", pwd: "s3cret-word", roles: ["readWrite"] });
afterAll(() => db.removeUser("app"));

function target(input: object, proxiedInput: object = {}): Target {
  const collection = uniqueName();
  const via = (address: Address) => {
    const url = `mongodb://app:s3cret-word@${address.host}:${address.port}/${db.databaseName}?directConnection=true&socketTimeoutMS=${address === server ? 0 : 8000}`;
    const common = { url, database: db.databaseName, collection };
    return { input: { ...common, ...input, ...(address !== server && proxiedInput) }, output: common };
  };
  async function request({ id, payload, metadata }: Message): Promise<Message> {
    const address = { correlation_id: id, reply_to: `${collection}_replies` };
    const envelope = { _id: new UUID(id), payload, metadata: { ...Object.fromEntries(metadata), ...address } };
    await db.collection<Doc>(collection).insertOne({ ...envelope, insert_order: new UUID(id) });
    const reply = () => db.collection(address.reply_to).findOne({ "metadata.correlation_id": id });
    const { payload: stored } = (await vi.waitUntil(reply, WAIT_MS)) as Doc;
    return new Message((stored as Binary).value());
  }
  return { collection, via, request, ...via(server) };
}

const revoked = (side: "input" | "output"): EnvironmentFault<Target> => ({
  name: "role revoked",
  side,
  async inject() {
    await db.command({ revokeRolesFromUser: "app", roles: ["readWrite"] });
    return () => db.command({ grantRolesToUser: "app", roles: ["readWrite"] });
  },
});

const replacedByView: EnvironmentFault<Target> = {
  name: "the collection is a view",
  async inject({ collection }) {
    await db.dropCollection(collection);
    await db.createCollection(collection, { viewOn: "missing", pipeline: [] });
    return () => db.dropCollection(collection).then(() => db.createCollection(collection));
  },
};

/** Tests the default deadline, which `socketTimeoutMS` replaces. */
const silence = {
  shorten: (config: Record<string, unknown>) => ({ ...config, url: String(config["url"]).replace("=8000", "=0") }),
};

describe("work queue", () => {
  const options = { consume: "delete", polling_interval_ms: 20, lock_timeout_ms: 9000 };
  const { input, output } = target(options);
  testConnector(
    { describe, it },
    {
      plugin,
      endpoint: "mongodb",
      config: { input, output },
      fixture: {
        fresh: async () => target(options, { lock_timeout_ms: REDELIVERY_TIMEOUT_MS }),
        server,
        silence,
        reportsBacklog: true,
        competingReaders: true,
        redeliveryTimeoutMs: REDELIVERY_TIMEOUT_MS,
        async sendAsClient({ collection }, messages) {
          const envelopes = messages.map(({ id, payload, metadata }) => {
            return { _id: new UUID(id), payload, metadata: Object.fromEntries(metadata), insert_order: new UUID(id) };
          });
          await db.collection<Doc>(collection).insertMany(envelopes);
        },
        sharesConnection: ["input", "output"],
        rejectedMessage: () => new Message("invalid", new Map([["a\0b", "c"]])),
        invalidConfigs: [
          { name: "another scheme", side: "output", config: { url: "http://localhost", database: "d" } },
          { name: "w=0", side: "output", config: { url: "mongodb://localhost/?w=0", database: "d" } },
          { name: "an unknown URL option", side: "input", config: { url: "mongodb://localhost/?x=1", database: "d" } },
        ],
        environmentFaults: [revoked("output"), revoked("input"), replacedByView],
      },
    },
  );
});

describe("capture_all", () => {
  const options = { consume: "capture_all", cursor_id: "c" };
  const fresh = (): Target => {
    const plain = target(options);
    const via = (address: Address) => {
      const { input, output } = plain.via!(address);
      return { input, output: { ...(output as object), format: "raw" } };
    };
    return { collection: plain.collection, via, ...via(server) };
  };
  const { input, output } = fresh();
  const fixture = {
    fresh: async () => fresh(),
    message: (n: number) => new Message(`{"_id":${n}}`),
    identify: (message: Message) => (JSON.parse(message.text()) as { _id: number })._id,
    preserves: { empty: false, bytes: false, specialCharacters: false, large: false, metadata: false, ids: false },
  };
  testConnector({ describe, it }, { plugin, endpoint: "mongodb", config: { input, output }, fixture, subset: "smoke" });
  const proxied = { ...fixture, server, silence };
  testConnector(
    { describe, it },
    { plugin, endpoint: "mongodb", config: { input, output }, fixture: proxied, subset: "silence" },
  );
});
