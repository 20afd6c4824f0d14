import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { fakeContext } from "@mqb/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { RotatedLog } from "../src/source/rotated-log.ts";
import { type Source, Workspace } from "./support.ts";

/** Until the end of the test, folders and patterns see a file system such as NFS. */
function hideCreationTimes(): void {
  for (const method of ["stat", "lstat"] as const) {
    const original = fs.promises[method];
    const spy = vi
      .spyOn(fs.promises, method)
      .mockImplementation(async (...args) =>
        Object.assign(await original(...args), { birthtimeMs: 0n, birthtimeNs: 0n }),
      );
    onTestFinished(() => {
      spy.mockRestore();
      syncBuiltinESMExports();
    });
  }
  syncBuiltinESMExports();
}

interface Options {
  readonly mode?: string;
  readonly compression?: string;
  readonly dateext?: boolean;
  /** The subfolder for rotated files. */
  readonly olddir?: string;
  /** The first line of every file. */
  readonly header?: string;
  readonly store?: boolean;
  /** A pattern or folder to follow instead of the log. */
  readonly from?: string;
  /** A new file gets the inode of a deleted one, and there are no creation times to tell them apart. Needs `from`. */
  readonly reusesInodes?: boolean;
  /** All files have the same modification time, as within one tick of a coarse clock. */
  readonly hasEqualTimes?: boolean;
}

/** A log that is rotated as logrotate does it. */
async function setUp(options: Options = {}) {
  const { mode = "copytruncate", compression, dateext, olddir = ".", header, store, from, reusesInodes } = options;
  if (reusesInodes) hideCreationTimes();
  const workspace = await Workspace.create();
  onTestFinished(() => workspace[Symbol.asyncDispose]());
  const path = workspace.dir.file("app.log");
  const { openStore, log } = workspace.context();
  const newContext = (draining = true) => workspace.context({ drain: draining ? {} : undefined, openStore, log });
  const position = store || from ? { checkpoint_store: "memory:positions" } : { mode: "group_subscribe" as const };
  const open = (context = newContext()) =>
    workspace.source({ path: from ?? path, format: "raw", group_id: "g", ...position }, context);

  const written: string[] = [];
  let count = 0;
  function append(line = `line ${count++}`): void {
    written.push(line);
    fs.appendFileSync(path, `${line}\n`);
    if (options.hasEqualTimes) fs.utimesSync(path, 1, 1);
  }

  const freeInode = workspace.dir.file(".free/inodes/next");
  function remove(name: string): void {
    fs.mkdirSync(dirname(freeInode), { recursive: true });
    if (reusesInodes) fs.renameSync(name, freeInode);
    else fs.rmSync(name);
  }

  function write(name: string, contents: Buffer | string): void {
    if (fs.existsSync(freeInode) && !fs.existsSync(name)) fs.renameSync(freeInode, name);
    fs.writeFileSync(name, contents);
  }

  let rotations = 0;
  fs.mkdirSync(workspace.dir.file(olddir), { recursive: true });
  const stem = workspace.dir.file(`${olddir}/app.log`);
  const nameOf = (age: number) => (dateext ? `${stem}-${20260101 + rotations - age}` : `${stem}.${age}`);
  function compress(name: string): void {
    const { mtime } = fs.statSync(name);
    write(`${name}.gz`, gzipSync(fs.readFileSync(name)));
    fs.utimesSync(`${name}.gz`, mtime, mtime);
    remove(name);
  }

  function rotate(): void {
    if (compression === "delaycompress" && rotations > 0) compress(nameOf(1));
    for (let age = rotations; age > 0 && !dateext; age--) {
      const suffix = compression ? ".gz" : "";
      fs.renameSync(nameOf(age) + suffix, nameOf(age + 1) + suffix);
    }

    rotations += 1;
    if (mode === "create") fs.renameSync(path, nameOf(1));
    else write(nameOf(1), fs.readFileSync(path));
    const seconds = options.hasEqualTimes ? 1 : rotations;
    fs.utimesSync(nameOf(1), seconds, seconds);
    write(path, "");
    if (compression === "compress") compress(nameOf(1));
    if (header) append(header);
  }

  // A file from before the first run is never read, except in a folder.
  if (header) append(header);
  append();
  rotate();
  written.splice(0, header ? 2 : 1);
  if (from === "./") {
    fs.rmSync(nameOf(1) + (compression === "compress" ? ".gz" : ""));
    rotations = 0;
  }

  return {
    path,
    written,
    append,
    rotate,
    remove,
    open,
    newContext,
    warnings: () => log.entries.filter(({ level }) => level === "warn").map(({ message }) => message),
    async run(read = (source: Source) => source.drain(), context = newContext()) {
      const source = await open(context);
      try {
        return await read(source);
      } finally {
        await source.close();
      }
    },
  };
}

const CASES = ["copytruncate", "create"].flatMap((mode) =>
  ["", "compress", "delaycompress"].flatMap((compression) => [
    { mode, compression, variant: "short files" },
    { mode, compression, variant: "dateext and a store", dateext: true, store: true, header: "#" },
    { mode, compression, variant: "equal first lines", header: "#".repeat(1500) },
    { mode, compression, variant: "a pattern", from: "*.log" },
    { mode, compression, variant: "a pattern, dateext and a header", from: "*.log", dateext: true, header: "#" },
    { mode, compression, variant: "a folder", from: "./" },
    { mode, compression, variant: "olddir", olddir: "old" },
    { mode, compression, variant: "olddir and a pattern", olddir: "archive", from: "*.log", dateext: true },
    { mode, compression, variant: "a folder whose olddir sorts first", olddir: "app-rotated", from: "./" },
  ]),
);

const REUSED_INODES = CASES.filter(({ from, compression }) => from && compression).map((options) => ({
  ...options,
  variant: `${options.variant}, reused inodes`,
  reusesInodes: true,
}));

const EQUAL_TIMES = CASES.map((options) => ({
  ...options,
  variant: `${options.variant}, equal times`,
  hasEqualTimes: true,
}));

describe.each([...CASES, ...REUSED_INODES, ...EQUAL_TIMES])("$mode $compression with $variant", (options) => {
  it("reads three rotations in order, with a restart after each line", async () => {
    const { written, append, rotate, run, warnings } = await setUp(options);
    append();
    const received = await run();

    for (const step of [append, rotate, append, rotate, append, rotate, append, append]) step();
    for (let left = written.length; left > 0; left--) received.push(...(await run((source) => source.take(1))));

    expect(received).toEqual(written);
    expect(warnings()).toEqual([]);
  });

  it("reads a log that was last seen without lines, and repeats nothing at later rotations", async () => {
    const { written, append, rotate, run } = await setUp(options);
    const received = await run();

    for (const steps of [[append, rotate], [append, rotate, append, rotate], [append], [rotate], [append, rotate]]) {
      for (const step of steps) step();
      received.push(...(await run()));
      expect(received).toEqual(written);
    }
  });

  it.each(["waits", "reconnects"])("reads what is rotated while it %s, and while it catches up", async (state) => {
    const { written, append, rotate, open, newContext } = await setUp(options);
    append();
    const context = newContext(false);
    let source = await open(context);
    const received = await source.take();

    if (state === "reconnects") await source.close();
    for (const step of [append, rotate, append, rotate, append]) step();
    if (state === "reconnects") source = await open(context);
    received.push(...(await source.take()));

    rotate();
    append("last");
    while (!received.includes("last")) received.push(...(await source.take()));
    expect(received).toEqual(written);
  });
});

it("reads a compressed file that has the inode of an expired one", async () => {
  const options = { compression: "delaycompress", dateext: true, from: "*.log", reusesInodes: true };
  const { path, append, rotate, remove, run } = await setUp(options);
  await run();
  for (const step of [append, rotate, append, rotate]) step();
  await run();

  for (const step of [append, rotate]) step();
  remove(`${path}-20260102.gz`);
  for (const step of [append, rotate]) step();
  expect(await run()).toEqual(["line 3", "line 4"]);
});

it.each(CASES.filter(({ from }) => from === "./"))(
  "reads the existing rotations once and in order: $mode $compression with $variant",
  async (options) => {
    const { written, append, rotate, run, warnings } = await setUp(options);
    for (const step of [append, rotate, append, rotate, append]) step();
    const received = await run((source) => source.take(1));
    received.push(...(await run()));

    for (const step of [append, rotate, append]) step();
    expect([...received, ...(await run())]).toEqual(written);
    expect(warnings()).toEqual([]);
  },
);

it.each(["compress", "delaycompress"])("reads rotations with equal times once: %s", async (compression) => {
  const { path, written, append, rotate, run } = await setUp({ mode: "create", compression });
  append();
  const received = await run();

  for (const step of [append, rotate, append, append, rotate, append, rotate, append]) step();
  for (const name of fs.readdirSync(dirname(path)))
    if (/\.log\.[1-3]/.test(name)) fs.utimesSync(join(dirname(path), name), 5, 5);

  received.push(...(await run(async (source) => [...(await source.take(1)), ...(await source.take(1))])));
  await run(async (source) => {
    for (let left = written.length; left > 0; left--) received.push(...(await source.take(1)));
    return [];
  });
  expect(received).toEqual(written);
});

it.each([
  { mode: "create", header: "" },
  { mode: "copytruncate", header: "" },
  { mode: "copytruncate", header: "#" },
])("reports that a pattern's log may have expired since it was seen without lines: %j", async (options) => {
  const { path, append, rotate, run, warnings } = await setUp({ ...options, from: "*.log" });
  await run();

  for (const step of [append, rotate, append, rotate]) step();
  for (const age of [2, 3]) fs.rmSync(`${path}.${age}`);
  expect(await run()).toContain("line 2");
  expect(warnings()).toEqual([expect.stringContaining("NOT read")]);
});

describe.each(EQUAL_TIMES.filter(({ dateext, olddir }) => !dateext && !olddir))(
  "$mode $compression with $variant",
  (options) => {
    it.each([1, 2])("reads the new rotations after %i with the same time have expired", async (expired) => {
      const { path, written, append, rotate, run } = await setUp(options);
      const received = await run();
      for (const step of [append, rotate, append, rotate]) step();
      received.push(...(await run()));

      for (const step of [append, rotate, append, rotate, append]) step();
      for (const age of [5, 4, 3].slice(0, expired + 1))
        fs.rmSync(`${path}.${age}${options.compression ? ".gz" : ""}`, { force: true });
      for (let left = written.length; left > 0; left--) received.push(...(await run((source) => source.take(1))));
      expect(received).toEqual(written);
    });
  },
);

describe.each<Options>([{}, { from: "*.log" }, { from: "./" }])("rotations with the same time: %j", (options) => {
  const tied = { ...options, mode: "create", hasEqualTimes: true };

  it.each(["", "#"])("tells apart those that have only the header %j", async (header) => {
    const { path, written, append, rotate, run } = await setUp({ ...tied, compression: "compress", header });
    const received = await run();
    for (const step of [append, rotate, append, rotate, rotate, append]) step();
    received.push(...(await run()));

    for (const step of [append, rotate, rotate, append]) step();
    for (const age of [6, 5, 4]) fs.rmSync(`${path}.${age}.gz`, { force: true });
    expect([...received, ...(await run())]).toEqual(written);
  });

  it("repeats nothing after a late write to the newest", async () => {
    const { path, append, rotate, run } = await setUp({ ...tied, compression: "delaycompress" });
    await run();
    for (const step of [append, rotate, append, rotate]) step();
    await run();

    fs.appendFileSync(`${path}.1`, "late\n");
    fs.utimesSync(`${path}.1`, 1, 1);
    append("new");
    rotate();
    expect(await run()).toEqual(["late", "new"]);
  });
});

describe.each<Options>([{}, { store: true, header: "#" }, { olddir: "old" }])(
  "a writer that keeps a renamed log open: %j",
  (options) => {
    /** Ends with a position in the new log. */
    async function leaveLog(more: Options = {}) {
      const log = await setUp({ ...options, mode: "create", ...more });
      const writer = fs.openSync(log.path, "a");
      onTestFinished(() => fs.closeSync(writer));
      await log.run();
      for (const step of [log.append, log.rotate, log.append]) step();
      await log.run();
      log.written.length = 0;

      /** The rotations have the times 2, 3 and so on. */
      function appendLate(line: string, seconds = 2.5): void {
        log.written.push(line);
        fs.writeSync(writer, `${line}\n`);
        fs.futimesSync(writer, seconds, seconds);
      }
      return { ...log, appendLate, truncate: (size = 0) => fs.ftruncateSync(writer, size) };
    }

    it.each([
      { rotations: 0 },
      { rotations: 2 },
      { rotations: 2, seconds: 9 },
      { rotations: 1, compression: "delaycompress" },
      { rotations: 3, compression: "delaycompress" },
      { rotations: 1, compression: "delaycompress", seconds: 9 },
    ])("is read once, with a restart after each line: %j", async ({ rotations, seconds, ...more }) => {
      const { written, append, appendLate, rotate, run, warnings } = await leaveLog(more);
      for (const line of ["late 1", "late 2"]) appendLate(line, seconds);
      for (let left = rotations; left > 0; left--) for (const step of [append, rotate]) step();
      append();

      const received: string[] = [];
      for (let left = written.length; left > 0; left--) received.push(...(await run((source) => source.take(1))));
      expect([...received, ...(await run())]).toEqual(written);
      expect(warnings()).toEqual([]);
    });

    it("is reported if the file is gone", async () => {
      const { path, appendLate, run, warnings } = await leaveLog({ olddir: "." });
      appendLate("late");
      fs.rmSync(`${path}.1`);
      await run();
      expect(warnings()).toEqual([expect.stringContaining("NOT read")]);
    });

    it("is reported if an older file is deleted without a rotation", async () => {
      const { path, append, appendLate, rotate, run, warnings } = await leaveLog({ olddir: "." });
      for (const step of [rotate, append]) step();
      await run();

      appendLate("late");
      fs.rmSync(`${path}.2`);
      await run();
      expect(warnings()).toEqual([expect.stringContaining("NOT read")]);
    });

    it.each([1, 5000])("is read from the start after a truncation and %i new bytes", async (length) => {
      const { written, appendLate, truncate, run, warnings } = await leaveLog();
      truncate();
      appendLate("x".repeat(length));

      expect([await run(), await run()]).toEqual([written, []]);
      expect(warnings()).toEqual([expect.stringContaining("was truncated")]);
    });

    it("is read again after a truncation that keeps the first bytes", async () => {
      const { path, appendLate, truncate, run } = await leaveLog({ olddir: "." });
      appendLate("x".repeat(2000));
      const { size } = fs.statSync(`${path}.1`);
      appendLate("removed");
      await run();

      truncate(size);
      appendLate("a longer replacement");
      expect((await run()).at(-1)).toBe("a longer replacement");
    });

    it("does not apply an ack from before a truncation to the new lines", async () => {
      const { appendLate, truncate, newContext, open, run } = await leaveLog();
      const source = await open(newContext(false));
      appendLate("before");
      const before = await source.receive();

      truncate();
      appendLate("after");
      await source.receive();
      await before.commit();
      await source.close();
      expect(await run()).toEqual(["after"]);
    });

    it("does not need a compressed file whose late lines were delivered", async () => {
      const { path, written, append, appendLate, rotate, run, warnings } = await leaveLog({ olddir: "." });
      appendLate("late");
      await run();

      rotate();
      fs.writeFileSync(`${path}.2.xz`, "unsupported");
      fs.utimesSync(`${path}.2.xz`, 2.5, 2.5);
      fs.rmSync(`${path}.2`);
      append("new");
      expect(await run()).toEqual(written.slice(1));
      expect(warnings()).toEqual([]);
    });

    it.each(["", ".1"])("delivers a continued line of app.log%s in full", async (suffix) => {
      const { path, run, warnings } = await leaveLog({ olddir: "." });
      fs.appendFileSync(path + suffix, "half");
      expect(await run()).toEqual(["half"]);

      fs.appendFileSync(path + suffix, " and half\n");
      expect(await run()).toEqual(["half and half"]);
      expect(warnings()).toEqual([expect.stringContaining("again in full")]);
    });

    it("is read again unless it was acked", async () => {
      const { appendLate, newContext, run } = await leaveLog();
      const context = newContext();
      appendLate("late");

      await run((source) => source.receive().then(() => []));
      await run((source) => source.receive().then(() => []), context);
      expect(await run(undefined, context)).toEqual(["late"]);
      expect(await run()).toEqual([]);
    });

    it("is followed through more rotations than files are held open", async () => {
      const { written, append, appendLate, rotate, run } = await leaveLog();
      const received: string[] = [];
      for (let round = 0; round < 7; round++) {
        appendLate(`late ${round}`, 100 + round);
        for (const step of [rotate, append]) step();
        received.push(...(await run()));
      }
      expect(received).toEqual(written);
    });

    it("keeps its order in a running route", async () => {
      const { append, appendLate, newContext, open, run } = await leaveLog();
      const source = await open(newContext(false));
      appendLate("late 1");
      expect(await source.take()).toEqual(["late 1"]);

      appendLate("late 2");
      append("reopened");
      expect([...(await source.take(1)), ...(await source.take(1))]).toEqual(["late 2", "reopened"]);
      await source.close();
      expect(await run()).toEqual([]);
    });
  },
);

it.each(["none", "gzip"] as const)(
  "decodes late CSV rows with the header of their own file: %s",
  async (compression) => {
    await using workspace = await Workspace.create();
    const path = workspace.dir.file("rows");
    const append = (file: string, text: string) =>
      fs.appendFileSync(file, compression === "gzip" ? gzipSync(text) : text);
    append(path, "old\n1\n");
    const source = await workspace.source(
      { path, format: "csv", compression },
      workspace.context({ drain: undefined }),
    );
    await source.take();

    fs.renameSync(path, `${path}.1`);
    append(path, "new\n2\n");
    expect(await source.take()).toEqual(['{"new":"2"}']);

    append(`${path}.1`, "3\n");
    expect(await source.take()).toEqual(['{"old":"3"}']);
  },
);

describe.each<Options>([{}, { from: "*.log" }, { from: "./" }, { from: "*.log", reusesInodes: true }])(
  "a renamed log that is rewritten: %j",
  (options) => {
    async function leaveLog() {
      const { path, append, run, warnings } = await setUp(options);
      append();
      await run();

      fs.renameSync(path, `${path}.1`);
      append();
      await run();
      return { renamed: `${path}.1`, run, warnings };
    }

    it("delivers its new lines once", async () => {
      const { renamed, run } = await leaveLog();
      for (const lines of [["a"], [], ["b", "c"], ["a longer line"]]) {
        fs.writeFileSync(renamed, lines.map((line) => `${line}\n`).join(""));
        expect([await run(), await run()]).toEqual([lines, []]);
      }
    });

    it("delivers Latin-1 text of the same size", async () => {
      const { renamed, run } = await leaveLog();
      fs.writeFileSync(renamed, "é\n".padEnd(fs.statSync(renamed).size - 1, "x").concat("\n"), "latin1");
      expect([await run(), await run()]).toEqual([[expect.any(String), "xxxx"], []]);
    });

    // A folder includes the file whatever it contains.
    if (options.from === "./") return;

    it("delivers nothing while it is being shredded", async () => {
      const { renamed, run, warnings } = await leaveLog();
      fs.writeFileSync(renamed, createHash("shake256", { outputLength: 4096 }).digest());
      expect([await run(), await run()]).toEqual([[], []]);
      expect(warnings().join()).toContain("overwritten with binary data");
    });
  },
);

it.each(["app.log.gz", "*.log.gz", "app.log", "*.log"])(
  "reads a gzip rotation of %s again if it has grown",
  async (path) => {
    await using workspace = await Workspace.create();
    const { openStore } = workspace.context();
    const config = {
      path,
      format: "raw",
      compression: "gzip",
      checkpoint_store: "memory:positions",
      group_id: "g",
    } as const;
    const log = workspace.dir.file(path.replace("*", "app"));
    // Ahead of the change times, which cannot be set.
    let seconds = Math.floor(Date.now() / 1000) + 600;

    function append(file: string, line: string): void {
      fs.appendFileSync(file, gzipSync(`${line}\n`));
      fs.utimesSync(file, ++seconds, seconds);
    }

    async function run(): Promise<string[]> {
      const source = await workspace.source(config, workspace.context({ drain: {}, openStore }));
      const lines = await source.drain();
      await source.close();
      return lines;
    }

    append(log, "1");
    await run();
    append(log, "2");
    fs.renameSync(log, `${log}.1`);
    append(log, "3");
    expect(await run()).toEqual(["1", "2", "3"]);

    append(`${log}.1`, "4");
    expect([await run(), await run()]).toEqual([["1", "2", "4"], []]);

    // logrotate's `compress` adds a second layer.
    append(`${log}.1`, "5");
    fs.writeFileSync(`${log}.1.gz`, gzipSync(fs.readFileSync(`${log}.1`)));
    fs.utimesSync(`${log}.1.gz`, seconds, seconds);
    fs.rmSync(`${log}.1`);
    expect([await run(), await run()]).toEqual([["1", "2", "4", "5"], []]);

    // Its `addextension` does not.
    append(log, "6");
    fs.renameSync(`${log}.1.gz`, `${log}.2.gz`);
    fs.renameSync(log, `${log}.1.gz`);
    append(log, "7");
    expect([await run(), await run()]).toEqual([["3", "6", "7"], []]);
  },
);

describe("a gzip log that leaves its pattern", () => {
  it.each([
    { renamed: "app.log.gz.1", next: "other.log.gz" },
    { renamed: "old.bak", next: "app.log.gz" },
    { renamed: "old.bak", next: "other.log.gz" },
  ])("is followed to $renamed, although $next is newer", async ({ renamed, next }) => {
    await using workspace = await Workspace.create();
    const { openStore } = workspace.context();
    const config = { path: "*.log.gz", format: "raw", checkpoint_store: "memory:positions", group_id: "g" } as const;
    const append = (name: string, line: string) => fs.appendFileSync(workspace.dir.file(name), gzipSync(`${line}\n`));

    async function run(): Promise<string[]> {
      const source = await workspace.source(config, workspace.context({ drain: {}, openStore }));
      const lines = await source.drain();
      await source.close();
      return lines;
    }

    append("app.log.gz", "1");
    await run();
    append("app.log.gz", "2");
    fs.renameSync(workspace.dir.file("app.log.gz"), workspace.dir.file(renamed));
    append(next, "3");
    expect([await run(), await run()]).toEqual([["1", "2", "3"], []]);

    fs.renameSync(workspace.dir.file(next), workspace.dir.file("unchanged.bak"));
    append(next, "4");
    expect(await run()).toEqual(["4"]);
  });
});

// At level 0, the data is followed by its own CRC-32, so all files of one size have the same CRC-32.
describe("a gzip file that is written again during a stop", () => {
  const moves = {
    "left in place": () => {},
    renamed: (path: string) => fs.renameSync(path, `${path}.1`),
    "copied and truncated": (path: string) => {
      fs.copyFileSync(path, `${path}.1`);
      fs.truncateSync(path);
    },
  };

  async function resume(done: number, change: (path: string) => void): Promise<string[]> {
    await using workspace = await Workspace.create();
    const { openStore } = workspace.context();
    const config = { path: "*.log.gz", format: "raw", checkpoint_store: "memory:positions", group_id: "g" } as const;
    const open = () => workspace.source(config, workspace.context({ drain: {}, openStore }));
    const path = workspace.dir.file("app.log.gz");
    fs.writeFileSync(path, gzipSync("1\n2\n3\n", { level: 0 }));
    fs.utimesSync(path, 1, 1);

    const first = await open();
    expect(await first.take(done)).toHaveLength(done);
    await first.close();

    change(path);
    return await (await open()).drain();
  }

  describe.each(Object.entries(moves))("and %s", (_, move) => {
    const rewrite = (text: string) => (path: string) => {
      fs.writeFileSync(path, gzipSync(text, { level: 0 }));
      move(path);
    };

    it.each([1, 3])("is read in full after %i of its former records, despite an equal CRC-32", async (done) => {
      expect(await resume(done, rewrite("4\n5\n6\n"))).toEqual(["4", "5", "6"]);
    });

    it("continues if its bytes are the same", async () => {
      expect(await resume(1, rewrite("1\n2\n3\n"))).toEqual(["2", "3"]);
    });
  });
});

it("reads the rotations of a gzip log in a folder oldest first", async () => {
  await using workspace = await Workspace.create();
  for (const [index, name] of ["app.log.gz.2", "app.log.gz.1", "app.log.gz"].entries()) {
    fs.writeFileSync(workspace.dir.file(name), gzipSync(`${index}\n`));
    fs.utimesSync(workspace.dir.file(name), index + 1, index + 1);
  }

  const source = await workspace.source(
    { path: "./", format: "raw", compression: "gzip", checkpoint_store: "memory:positions", group_id: "g" },
    workspace.context({ drain: {} }),
  );
  expect(await source.drain()).toEqual(["0", "1", "2"]);
});

describe("a counter that runs upward", () => {
  async function rotateUpward(options: Options, seconds: number[]) {
    const { path, written, append, run } = await setUp(options);
    fs.rmSync(`${path}.1`, { force: true });
    append();
    await run();

    written.length = 0;
    for (const [index, time] of seconds.entries()) {
      append();
      fs.utimesSync(path, time, time);
      fs.renameSync(path, `${path}.${index + 1}`);
    }
    append();
    return { written, run };
  }

  describe.each<Options>([{}, { from: "*.log" }, { from: "./" }])("%j", (options) => {
    it.each([
      [1, 1, 2],
      [1, 2, 2],
      [1, 2, 3],
    ])("is read in order with the times %i, %i and %i", async (...seconds) => {
      const { written, run } = await rotateUpward(options, seconds);
      expect(await run()).toEqual(written);
    });

    it("is an error if all times are equal", async () => {
      const { run } = await rotateUpward(options, [1, 1]);
      await expect(run()).rejects.toThrow("app.log.2 may be unread");
    });
  });
});

it("reads the first copy of a log that has the same time and size again when its turn comes", async () => {
  const { path, written, append, run } = await setUp({ from: "*.log", hasEqualTimes: true });
  fs.rmSync(`${path}.1`);
  await run();
  append();

  const received = await run((source) => {
    fs.cpSync(path, `${path}.1`, { preserveTimestamps: true });
    fs.truncateSync(path);
    append();
    return source.drain();
  });
  expect(received).toEqual(written);
});

it("keeps its place among rotations with the same time when earlier ones expire", async () => {
  const { path, written, append, rotate, run } = await setUp({ compression: "compress", hasEqualTimes: true });
  append();
  const received = await run();

  for (const step of [append, rotate, append, rotate, append]) step();
  const rest = await run((source) => {
    fs.rmSync(`${path}.3.gz`);
    return source.drain();
  });
  expect([...received, ...rest]).toEqual(written);
});

describe.each(CASES.filter(({ variant }) => variant === "short files"))("$mode $compression", (options) => {
  const listings = Array.from({ length: 16 }, (_, index) => index + 1);

  it.each(listings)("reads a backlog that is renumbered before listing %i", async (listing) => {
    const { written, append, rotate, run } = await setUp(options);
    append();
    const received = await run();
    for (const step of [append, rotate, append, rotate, append, rotate, append]) step();

    const { readdir } = fs.promises;
    const spy = vi.spyOn(fs.promises, "readdir").mockImplementation((...args) => {
      if (spy.mock.calls.length === listing) rotate();
      return readdir(...args);
    });
    syncBuiltinESMExports();
    onTestFinished(() => {
      spy.mockRestore();
      syncBuiltinESMExports();
    });

    expect([...received, ...(await run())]).toEqual(written);
  });
});

it("reads the copy of a log that has the same time and size again when its turn comes", async () => {
  const { written, append, rotate, run } = await setUp({ from: "*.log", hasEqualTimes: true });
  await run();
  append();

  const received = await run((source) => {
    for (const step of [rotate, append]) step();
    return source.drain();
  });
  expect(received).toEqual(written);
});

it("does not report the expiry of a compressed file that an earlier run has read", async () => {
  const { path, append, rotate, run, warnings } = await setUp({ compression: "compress", from: "./" });
  for (const step of [append, rotate]) step();
  await run();
  for (const step of [append, rotate]) step();
  await run();

  fs.rmSync(`${path}.1.gz`);
  await run();
  expect(warnings()).toEqual([]);
});

it("finds the lines of a log that was empty when the route stopped", async () => {
  const { written, append, rotate, open, newContext, run } = await setUp();
  await (await open(newContext(false))).close();
  for (const step of [append, rotate, append]) step();

  expect(await run()).toEqual(written);
});

it("reads a file that logrotate set aside because the writer had created it first", async () => {
  const { path, append, rotate, run } = await setUp({ mode: "create" });
  append();
  await run();

  rotate();
  append("early");
  fs.utimesSync(path, 2, 2);
  fs.renameSync(path, `${path}-2026010100.backup`);
  append("new");
  expect(await run()).toEqual(["early", "new"]);
});

it.each([
  { subfolder: "host-b", files: ["app.log.1"] },
  { subfolder: "old-host", files: ["app.log", "app.log.1"] },
])("does not read the rotations of another log in $subfolder", async ({ subfolder, files }) => {
  const { path, written, append, rotate, run } = await setUp({ olddir: "old" });
  await run();

  for (const step of [append, rotate]) step();
  const folder = join(dirname(path), subfolder);
  fs.mkdirSync(folder);
  for (const name of files) fs.writeFileSync(join(folder, name), "foreign\n");
  expect(await run()).toEqual(written);
});

it("reports that the empty log of a pattern was rotated into an unknown folder", async () => {
  const options = { mode: "create", compression: "compress", olddir: "far/away", from: "*.log" };
  const { append, rotate, run, warnings } = await setUp(options);
  await run();

  for (const step of [append, rotate]) step();
  await run();
  expect(warnings()).toEqual([expect.stringContaining("it is not read")]);
});

it.each(["*.log", "./"])("does not take a compressed rotation with only a header for a backup: %s", async (from) => {
  const { written, append, rotate, run } = await setUp({ from, compression: "compress", header: "#" });
  append();
  const received = await run();

  for (const step of [rotate, rotate, append]) step();
  expect([...received, ...(await run())]).toEqual(written);
});

it("does not take a backup for a rotation", async () => {
  const { path, append, run } = await setUp();
  append();
  await run();

  append("new");
  fs.copyFileSync(path, `${path}-20260101`);
  expect(await run()).toEqual(["new"]);
});

it.each(["running", "stopped"])("repeats nothing if it has read beyond the copy, when %s", async (state) => {
  const { path, append, rotate, open, newContext } = await setUp();
  append("x".repeat(1999));
  append("written after the copy");
  let source = await open(newContext(false));
  await source.take();

  if (state === "stopped") await source.close();
  rotate();
  fs.truncateSync(`${path}.1`, 2000);
  append("new");
  if (state === "stopped") source = await open();
  expect(await source.take()).toEqual(["new"]);
});

it.each(["", "#".repeat(1500)])("reports an expired file, and reads all of the later ones (%#)", async (header) => {
  const { path, written, append, rotate, run, warnings } = await setUp({ header });
  append();
  await run();

  written.length = 0;
  for (const step of [rotate, append, rotate, append]) step();
  for (const age of [2, 3]) fs.rmSync(`${path}.${age}`);

  expect(await run()).toEqual(written);
  expect(warnings()).toEqual([expect.stringContaining("NOT read")]);
});

it.each([".xz", ".gz"])("fails until an unreadable %s file is decompressed", async (suffix) => {
  const { path, append, rotate, run } = await setUp();
  append();
  await run();

  append("unread");
  rotate();
  fs.renameSync(`${path}.1`, `${path}.1${suffix}`);
  await expect(run()).rejects.toMatchObject({ code: "MQB_FILE_ROTATED", message: expect.stringContaining(suffix) });

  fs.renameSync(`${path}.1${suffix}`, `${path}.1`);
  expect(await run()).toEqual(["unread"]);
});

it("fails if the names and the times of unread files disagree", async () => {
  const { path, append, rotate, run } = await setUp({ mode: "create" });
  append();
  await run();

  for (const step of [rotate, append, rotate]) step();
  fs.utimesSync(`${path}.2`, 9, 9);
  await expect(run()).rejects.toThrow(/app\.log\.1 follows .*app\.log\.2 by its name/);
});

it("reads the successors of a file that a late write has made the newest", async () => {
  const { path, append, rotate, run } = await setUp({ mode: "create", compression: "delaycompress" });
  append();
  await run();

  rotate();
  append("second");
  fs.appendFileSync(`${path}.1`, "late\n");
  rotate();
  append("third");
  expect([...(await run()), ...(await run())]).toEqual(["late", "second", "third"]);
});

it("does not read a symbolic link that is named like a rotated file", async () => {
  const { path, append, rotate, run } = await setUp();
  append();
  await run();

  rotate();
  fs.writeFileSync(`${path}.secret`, "secret\n");
  fs.symlinkSync(`${path}.secret`, `${path}.0`);
  expect(await run()).toEqual([]);
});

it.each([
  { mode: "create", store: false },
  { mode: "copytruncate", store: true },
])("fails until a file with unacked lines is moved back after $mode", async (options) => {
  const { newContext, path, written, append, rotate, run } = await setUp(options);
  append();
  const received = await run();

  append();
  await run((source) => source.receive().then(() => []), newContext(false));
  for (const step of [rotate, append]) step();
  fs.mkdirSync(`${path}.old`);
  fs.renameSync(`${path}.1`, `${path}.old/1`);
  for (let runs = 0; runs < 2; runs++) await expect(run()).rejects.toMatchObject({ code: "MQB_FILE_UNREAD_GONE" });

  fs.renameSync(`${path}.old/1`, `${path}.1`);
  expect([...received, ...(await run())]).toEqual(written);
});

it("fails, also after a restart, if a backlog is truncated without a copy", async () => {
  const { newContext, path, append, run } = await setUp();
  for (let count = 0; count < 80; count++) append("x".repeat(100_000));

  const truncating = run(async (source) => {
    await source.take(1);
    fs.truncateSync(path);
    return await source.drain();
  }, newContext(false));
  await expect(truncating).rejects.toMatchObject({ code: "MQB_FILE_UNREAD_GONE" });
  await expect(run()).rejects.toMatchObject({ code: "MQB_FILE_UNREAD_GONE" });
});

it("continues in the copy if the log of a pattern is truncated and outgrows its size during a read", async () => {
  const { written, append, rotate, run } = await setUp({ from: "*.log" });
  const fill = (letter: string, lines: number) => {
    for (let count = 0; count < lines; count++) append(`${count} `.padEnd(100_000, letter));
  };
  const received: string[] = [];
  fill("a", 80);

  const interrupted = run(async (source) => {
    received.push(...(await source.take(1)));
    rotate();
    fill("b", 81);
    while (received.length < 80) received.push(...(await source.take(1)));
    return [];
  });
  await expect(interrupted).rejects.toMatchObject({ kind: "connection" });

  const heads = (lines: string[]) => lines.map((line) => line.slice(0, 5));
  expect(heads([...received, ...(await run())])).toEqual(heads(written));
});

it("keeps the order of a pattern's rotations across a reconnect without an ack", async () => {
  const { written, append, rotate, open, newContext, run } = await setUp({ mode: "create", from: "*.log" });
  append();
  const received = await run();

  const context = newContext();
  for (const step of [append, rotate, append, rotate, append]) step();
  await (await open(context)).close();
  expect([...received, ...(await (await open(context)).drain())]).toEqual(written);
});

it("reads an open successor once although its compressed form has an earlier time", async () => {
  const { path, append, rotate } = await setUp({ mode: "create", compression: "compress" });
  const log = new RotatedLog(path, fakeContext().log);
  append();
  const fd = fs.openSync(path, "r");
  const identity = await log.identify(fd);

  for (const step of [rotate, append]) step();
  const successor = fs.openSync(path, "r");
  onTestFinished(() => [fd, successor].forEach(fs.closeSync));
  rotate();
  fs.futimesSync(successor, 10, 10);

  expect((await log.next({ fd, identity }, successor)).fd).toBe(successor);
});

it.each<Options>([{}, { store: true }, { from: "*.log" }, { from: "*.log", mode: "create", compression: "compress" }])(
  "reads the rotations after a first run that acked nothing: %j",
  async (options) => {
    const { written, append, rotate, open, run } = await setUp(options);
    append();
    await (await open()).close();

    for (const step of [append, rotate, append, rotate, append]) step();
    expect(await run()).toEqual(written);
  },
);
