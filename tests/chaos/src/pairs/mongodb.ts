import { MongoClient } from "mongodb";
import { PrivateServer, proxyTo } from "../servers.ts";
import { BROKER_ROW_SCALE, type Pair, pluginDirectory } from "./pair.ts";

function mongodbPair(name: string, input: object): Pair {
  return {
    name,
    services: ["mongodb-spare"],
    async open(context) {
      const server = await PrivateServer.start("mongodb-spare", context);
      const [source, sink] = [await proxyTo(server.address, context), await proxyTo(server.address, context)];
      const url = ({ address }: Pick<typeof source, "address">) =>
        `mongodb://${address.host}:${address.port}/?directConnection=true`;
      const client = new MongoClient(url(server), { w: "majority", serverSelectionTimeoutMS: 600_000 });
      context.defer(() => client.close());
      const db = client.db("chaos");
      const isCapture = "cursor_id" in input;
      return {
        plugins: [pluginDirectory("mongodb")],
        input: { mongodb: { url: url(source), database: "chaos", collection: "in", ...input } },
        output: {
          mongodb: {
            url: url(sink),
            database: "chaos",
            collection: "out",
            format: "raw",
            ...(isCapture && { apply_changes: true }),
          },
        },
        concurrency: 2,
        rowScale: BROKER_ROW_SCALE,
        source: {
          async append(rows) {
            if (rows.length > 0) await db.collection("in").insertMany(rows.map((row) => ({ row })));
          },
          ...(!isCapture && { isEmpty: async () => (await db.collection("in").countDocuments()) === 0 }),
        },
        sink: {
          progress: () =>
            db
              .collection("out")
              .countDocuments()
              .catch(() => -1),
          readAll: () =>
            db
              .collection<{ row: string }>("out")
              .find()
              .map(({ row }) => row)
              .toArray(),
        },
        faults: { source, sink, servers: [server] },
        order: "none",
        // The documents keep their `_id`.
        allowsDuplicates: false,
      };
    },
  };
}

export const mongodbPairs: readonly Pair[] = [
  mongodbPair("mongodb-cdc-mongodb", { consume: "capture_all", cursor_id: "chaos" }),
  mongodbPair("mongodb-queue-mongodb", { consume: "delete", lock_timeout_ms: 3000 }),
];
