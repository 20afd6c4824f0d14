import { gunzipSync } from "node:zlib";
import { Message, type SourcePartition, type SourcePosition } from "@mqb/sdk";
import { eventually, isPending, turns } from "@mqb/testkit";
import { describe, expect, it, vi } from "vitest";
import { checkPartitions, type WriteOptions } from "../src/write/options.ts";
import { type Interceptor, MemoryStore } from "./memory-bucket.ts";
import { DURABLE_INPUT, openLake } from "./open-lake.ts";

const numbered = (count: number, from = 0) => Array.from({ length: count }, (_, n) => ({ n: from + n }));
const lines = (rows: readonly object[]): string => rows.map((row) => `${JSON.stringify(row)}\n`).join("");
const contents = (store: MemoryStore): string[] => store.files().map(([, content]) => content);
const folders = (store: MemoryStore): string[] => store.files().map(([key]) => key.slice(5, key.lastIndexOf("/")));
const at = (partition: SourcePartition, offsets: number[], time?: number): SourcePosition[] =>
  offsets.map((offset) => ({ partition, offset: BigInt(offset), time }));
const partitionOf = (more?: Partial<SourcePartition>): SourcePartition => ({ id: "t/0", settled: undefined, ...more });

describe("rolling", () => {
  it("keeps a file invisible and its messages unacked until it is 30 seconds old", async () => {
    const store = new MemoryStore();
    const { send, context, durable } = await openLake(store.view());
    await send(numbered(2));
    await context.clock.advance(29_999);
    await send(numbered(1, 2));
    expect([await isPending(durable()), store.files()]).toEqual([true, []]);
    await context.clock.advance(1);
    await durable();
    expect(contents(store)).toEqual([lines(numbered(3))]);
  });

  it.each([
    ["a bounded input", { bounded: true }, true],
    ["a pipe", { bounded: true, isPipe: true }, false],
  ])("applies the default age in a drain of %s only if it may not end", async (_name, input, staysOpen) => {
    const overrides = { drain: {}, routeInput: { ...DURABLE_INPUT, ...input } };
    const { send, context, durable } = await openLake(new MemoryStore().view(), {}, overrides);
    await send(numbered(1));
    await context.clock.advance(30_000);
    await turns();
    expect(await isPending(durable())).toBe(staysOpen);
  });

  it.each(["none", "gzip"] as const)(
    "cuts files at roll_bytes inside a batch, with compression %s",
    async (compression) => {
      const store = new MemoryStore();
      const { send, complete } = await openLake(store.view(), { roll_bytes: 2000, compression });
      await send(numbered(3000));
      await complete();
      const files = store.files().map(([key]) => store.objects.get(key)!.bytes);
      expect(files.length).toBeGreaterThan(3);
      expect(files.slice(0, -1).filter(({ length }) => length < 2000 || length > 2300)).toEqual([]);
      expect(files.map((file) => (compression === "gzip" ? gunzipSync(file) : file)).join("")).toBe(
        lines(numbered(3000)),
      );
    },
  );

  it("passes a file that is larger than its memory through a temporary file", async () => {
    const store = new MemoryStore();
    const { send, complete } = await openLake(store.view());
    const rows = numbered(20).map(({ n }) => ({ text: String(n).padEnd(1_000_000, "x") }));
    for (const row of rows) await send([row]);
    await complete();
    expect(contents(store).map((content) => content === lines(rows))).toEqual([true]);
  });

  it("never has more than max_open_files, and loses nothing", async () => {
    const store = new MemoryStore();
    const { send, complete, context } = await openLake(store.view(), { partition_by: "n", max_open_files: 10 });
    await send(numbered(95));
    expect(store.files()).toHaveLength(90);
    await complete();
    expect(contents(store).sort()).toEqual(
      numbered(95)
        .map((row) => lines([row]))
        .sort(),
    );
    expect(context.log.entries.filter(({ message }) => message.includes("max_open_files"))).toHaveLength(1);
  });

  it("completes each batch if the route cannot defer its acks", async () => {
    const store = new MemoryStore();
    await (await openLake(store.view(), {}, { acks: { deferredAcks: undefined } })).send(numbered(2));
    expect(contents(store)).toEqual([lines(numbered(2))]);
  });

  it("accepts nothing after a failed upload, so that no batch overtakes its messages", async () => {
    let failures = 1;
    const run: Interceptor = async (operation, _key, effect) => {
      if (operation === "stage" && failures-- > 0) throw new Error("injected");
      return effect();
    };
    const { send, complete } = await openLake(new MemoryStore().view(run));
    await send(numbered(1));
    await expect(complete()).rejects.toMatchObject({ kind: "connection" });
    await expect(send(numbered(1))).rejects.toMatchObject({ kind: "connection" });
  });

  it("retries an upload if the input cannot redeliver, and is unhealthy meanwhile", async () => {
    const store = new MemoryStore();
    let attempts = 0;
    const run: Interceptor = async (operation, _key, effect) => {
      const result = effect();
      if (operation === "publish" && ++attempts === 1) throw new Error("injected");
      return result;
    };
    const routeInput = { ...DURABLE_INPUT, redelivery: "none" as const };
    const { send, complete, context, writer } = await openLake(store.view(run), {}, { routeInput });
    await send(numbered(1));
    const completing = complete();
    await eventually(() => context.log.entries.some(({ message }) => message.includes("retried")), "the first failure");
    expect(writer.status!()).toMatchObject({ healthy: false, error: expect.stringContaining("injected") });
    await context.clock.advance(1000);
    await completing;
    expect(writer.status!().healthy).toBe(true);
    expect(contents(store)).toEqual([lines(numbered(1))]);
  });
});

describe("formats", () => {
  it("joins batches into one JSON array", async () => {
    const store = new MemoryStore();
    const { send, complete } = await openLake(store.view(), { format: "json_array" });
    expect(await send([{ n: 0 }, new Message("text")])).toEqual(["accepted", "failed"]);
    await send(numbered(2, 1));
    await complete();
    expect(contents(store).map((content) => JSON.parse(content) as unknown)).toEqual([numbered(3)]);
  });

  it("gives each CSV file a header, keeps the columns across runs, and starts a file for a new one", async () => {
    const store = new MemoryStore();
    for (const batches of [[[{ b: 1, a: 2 }], [{ a: 3 }], [{ c: 4 }]], [[{ a: 5 }]]]) {
      const { send, complete } = await openLake(store.view(), { format: "csv" });
      for (const rows of batches) await send(rows);
      await complete();
    }
    expect(contents(store)).toEqual(["b,a\n1,2\n,3\n", "b,a,c\n,,4\n", "b,a,c\n,5,\n"]);
  });

  it("marks a delete in JSON lines", async () => {
    const store = new MemoryStore();
    const { send, complete } = await openLake(store.view(), {}, { routeInput: { ...DURABLE_INPUT, changes: true } });
    const event = { "mqb.change.operation": "delete", "mqb.change.table": "t", "mqb.change.key": '{"id":1}' };
    await send([new Message('{"id":1}', new Map(Object.entries(event)))]);
    await complete();
    expect(JSON.parse(contents(store)[0]!)).toMatchObject({ id: 1, _mqb_operation: "delete" });
  });

  it("shares the Parquet types across runs and folders, but not across tables", async () => {
    const store = new MemoryStore();
    const write = async (table: string, row: object) => {
      const options = { format: "parquet", prefix: "lake/${metadata:mqb.change.table}", partition_by: "f" } as const;
      const { send, complete, context } = await openLake(store.view(), options);
      const warn = vi.spyOn(context.log, "warn");
      const outcomes = await send([new Message(JSON.stringify(row), new Map([["mqb.change.table", table]]))]);
      await complete();
      return warn.mock.calls.join().includes("_mqb_rescued") ? "rescued" : outcomes[0];
    };
    expect(await write("a", { f: 1, v: true })).toBe("accepted");
    expect(await write("a", { f: 2, v: [1] })).toBe("rescued");
    expect(await write("b", { f: 2, v: [1] })).toBe("accepted");
  });

  it("writes nothing after a message that stops the route, in any folder", async () => {
    const store = new MemoryStore();
    const { send, complete } = await openLake(store.view(), { partition_time: "t" }, { stopsAtFailure: true });
    expect(await send([{ t: 0 }, { t: "soon" }, { t: 0 }, { t: 1e9 }])).toEqual([
      "accepted",
      "failed",
      "failed",
      "failed",
    ]);
    await complete();
    expect(contents(store)).toEqual(['{"t":0}\n']);
  });
});

describe("folders", () => {
  const folderOf = async (options: Partial<WriteOptions> & { prefix?: string }, row: object) => {
    const store = new MemoryStore();
    const { send, complete } = await openLake(store.view(), options);
    const [outcome] = await send([row]);
    await complete();
    return folders(store)[0] ?? outcome;
  };

  it.each([
    ["a/b=c d%", "k=a%2Fb%3Dc%20d%25"],
    ["..", "k=.%2E"],
    ["*", "k=%2A"],
    ["", "k="],
    ["NULL", "k=%4EULL"],
    [null, "k=__HIVE_DEFAULT_PARTITION__"],
    [undefined, "k=__HIVE_DEFAULT_PARTITION__"],
    [1.5, "k=1.5"],
    ["__HIVE_DEFAULT_PARTITION__", "failed"],
    ["ü".repeat(50), "failed"],
  ])("stores the value %j as %s", async (k, expected) => {
    expect(await folderOf({ partition_by: "k" }, { k })).toBe(expected);
  });

  it.each<[string | number | null, string]>([
    ["2026-01-02T23:30:00Z", "dt=2026-01-02/hr=23"],
    ["2026-01-02T23:30:00.1234567891-02:00", "dt=2026-01-03/hr=01"],
    ["2026-01-02 03:04:05+05:30", "dt=2026-01-01/hr=21"],
    ["2026-01-02 03:04:05", "dt=2026-01-02/hr=03"],
    ["2026-01-02", "dt=2026-01-02/hr=00"],
    ["2026-1-2 3:04 UTC", "dt=2026-01-02/hr=03"],
    ["0001-01-01 00:00:00+01", "failed"],
    ...[1, 1e3, 1e6, 1e9].map((unit): [number, string] => [1_767_323_045 * unit, "dt=2026-01-02/hr=03"]),
    [null, "dt=__HIVE_DEFAULT_PARTITION__/hr=__HIVE_DEFAULT_PARTITION__"],
    ["2026-02-30T00:00:00Z", "failed"],
    ["yesterday", "failed"],
    [1e30, "failed"],
  ])("stores the time %j in %s", async (t, expected) => {
    expect(await folderOf({ partition_time: "t", partition_granularity: "hour" }, { t })).toBe(expected);
  });

  it.each([
    [{ partition_time: "t", date_partition_style: "hive" }, "year=2026/month=01/day=02"],
    [{ partition_time: "t", date_partition: true }, "2026/01/02"],
    [
      { prefix: "lake/r=${payload:r}", partition_by: "city=a.b, r2=${payload:r}", partition_time: "t" },
      "r=_x/city=c/r2=_x/dt=2026-01-02",
    ],
    [{ prefix: "lake/${payload:r}" }, "%5Fx"],
  ] as const)("%j gives %s", async (options, expected) => {
    expect(await folderOf(options, { t: "2026-01-02", r: "_x", a: { b: "c" } })).toBe(expected);
  });

  it.each([
    [20260131, "dt=2026-01-31/hr=00"],
    ["20260131103000", "dt=2026-01-31/hr=10"],
    ["20260131T233000-0500", "dt=2026-02-01/hr=04"],
    [20260230, "failed"],
    [2026013110, "dt=2034-03-15/hr=05"],
  ])("reads the digits %s as %s", async (t, expected) => {
    expect(await folderOf({ partition_time: "t", partition_granularity: "hour" }, { t })).toBe(expected);
  });

  it.each([
    ["2026-01-31T10:00:00Z", 1],
    ["2026-01-31", 0],
  ])("reports a field that its folder hides: %s", async (dt, warnings) => {
    const { send, context } = await openLake(new MemoryStore().view(), { partition_time: "dt" });
    const warn = vi.spyOn(context.log, "warn");
    await send([{ dt }]);
    await send([{ dt }]);
    expect(warn).toHaveBeenCalledTimes(warnings);
  });

  it.each([{ partition_time: "createdAt" }, { partition_by: "id,day=${payload:createdAt}" }])(
    "warns once of the unknown field in %j",
    async (options) => {
      const { send, context } = await openLake(new MemoryStore().view(), options);
      const warn = vi.spyOn(context.log, "warn");
      await send([{ id: 1, created_at: "2026-01-02" }]);
      await send(Array.from({ length: 200 }, () => ({ id: 1 })));
      expect(warn.mock.calls).toEqual([[expect.stringMatching(/names "createdAt".*fields: id, created_at$/)]]);
    },
  );

  it.each([{ partition_by: "_id" }, { partition_by: "a,A" }, { partition_by: "dt", partition_time: "t" }])(
    "rejects %j",
    (options) => {
      expect(checkPartitions({ format: "raw", name_by: "auto", compression: "none", ...options })).toHaveLength(1);
    },
  );
});

describe("stored positions", () => {
  const write = async (store: MemoryStore, positions: (SourcePosition | undefined)[], run?: Interceptor) => {
    const { send, complete } = await openLake(store.view(run));
    const outcomes = await send(numbered(positions.length), positions);
    await complete();
    return outcomes.map((type) => type[0]).join("");
  };

  it.each([
    ["the same stream", partitionOf(), 5, "dda"],
    ["a stream of another system", partitionOf({ id: "other/0" }), 5, "aaa"],
    ["another incarnation", partitionOf({ incarnation: "2" }), 5, "aaa"],
    ["a stream that has got an id", partitionOf({ streamId: "1" }), 5, "dda"],
    ["a shorter log", partitionOf({ compare: async () => "replaced" }), 5, "aaa"],
    ["a position that was reset", partitionOf({ compare: async () => "reset" }), 5, "aaa"],
    ["newer messages at the same offsets", partitionOf(), 6, "aaa"],
    ["the numbers of a snapshot", partitionOf({ isTransient: true }), 5, "aaa"],
  ])("skip only a replay: %s", async (_name, partition, time, expected) => {
    const store = new MemoryStore();
    await write(store, at(partitionOf({ latestTime: 5 }), [0, 1], 5));
    expect(await write(store, at(partition, [0, 1, 2], time))).toBe(expected);
  });

  it.each([
    ["the same id", "1", 5, "dda"],
    ["the same id and a log that was truncated and has grown again", "1", 6, "aaa"],
    ["another id and older timestamps", "2", 4, "aaa"],
  ])("recognize a stream with %s", async (_name, streamId, time, expected) => {
    const store = new MemoryStore();
    await write(store, at(partitionOf({ streamId: "1", latestTime: 5 }), [0, 1], 5));
    expect(await write(store, at(partitionOf({ streamId }), [0, 1, 2], time))).toBe(expected);
  });

  it("accept any timestamp at an offset that was never read from a stream with an id", async () => {
    const store = new MemoryStore();
    const partition = () => partitionOf({ streamId: "1", latestTime: 5 });
    await write(store, at(partition(), [1, 2], 5));
    expect(await write(store, [...at(partition(), [0], 9), ...at(partition(), [1, 2], 5)])).toBe("add");
  });

  it("skip a redelivery of a message in an open file", async () => {
    const { send } = await openLake(new MemoryStore().view());
    const partition = partitionOf();
    await send(numbered(2), at(partition, [0, 2]));
    expect(await send(numbered(3), at(partition, [0, 1, 2]))).toEqual(["deduplicated", "accepted", "deduplicated"]);
  });

  it("are not stored if the upload of a crashed commit is gone", async () => {
    const store = new MemoryStore();
    const crash: Interceptor = async (operation, _key, effect) => {
      if (operation === "publish") throw new Error("injected");
      return effect();
    };
    await expect(write(store, at(partitionOf(), [0]), crash)).rejects.toThrow();
    store.staged.clear();
    expect(await write(store, at(partitionOf(), [0]))).toBe("a");
  });

  const denying =
    (isDenied: (operation: string, key: string) => boolean): Interceptor =>
    async (operation, key, effect) => {
      if (isDenied(operation, key)) throw Object.assign(new Error("denied"), { statusCode: 403 });
      return effect();
    };

  it("work for a role that may not list", async () => {
    const store = new MemoryStore();
    const run = denying(
      (operation, key) => /list|sweep/.test(operation) || (operation === "stat" && !store.objects.has(key)),
    );
    await write(store, at(partitionOf(), [0]), run);
    expect(await write(store, at(partitionOf(), [0, 1]), run)).toBe("da");
  });

  it("are omitted with a warning for a role that may not read, unless the route requires them", async () => {
    const store = new MemoryStore();
    const bucket = store.view(denying((operation) => /list|sweep|stat|read/.test(operation)));
    const { send, complete, context } = await openLake(bucket);
    await send(numbered(1), at(partitionOf(), [0]));
    await complete();
    expect(contents(store)).toEqual([lines(numbered(1))]);
    expect(context.log.entries[0]).toMatchObject({
      level: "warn",
      message: expect.stringContaining("may not read") as string,
    });
    const positionLink = { ...context.acks.positionLink!, isRequired: true };
    await expect(openLake(bucket, {}, { acks: { positionLink } })).rejects.toMatchObject({
      code: "MQB_PERMISSION_DENIED",
    });
  });
});
