import { execFileSync } from "node:child_process";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import type { RouteStatus } from "@mqb/core";
import { FakeClock } from "@mqb/testkit";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { announceInstance } from "../src/instances/announce.ts";
import { claimFolder, instancesFolder, listInstances } from "../src/instances/directory.ts";
import { type Summary, safeEndpoint, safeLabel } from "../src/instances/record.ts";
import { Snapshots } from "../src/instances/snapshot.ts";
import { scratchFolder } from "./support.ts";

let scratch: ReturnType<typeof scratchFolder>;
let folder: string;
beforeEach(() => {
  scratch = scratchFolder();
  folder = join(scratch.path, "mq-bridge-app", "instances");
});
afterEach(() => scratch.remove());

const status = (over: Partial<RouteStatus> = {}, received = 0): RouteStatus => ({
  name: "orders",
  state: "running",
  role: "leader",
  healthy: true,
  guarantee: "",
  guaranteeReason: "",
  accounting: {
    ...{ received, inFlight: 0, delivered: received, replied: 0, rejected: 0, filtered: 0 },
    ...{ deduplicated: 0, deadLettered: 0, dropped: 0, nacked: 0 },
  },
  drops: [],
  reconnects: 0,
  startedAt: 0,
  inFlight: { batches: 0, bytes: 0 },
  ...over,
});
const reported = (one: RouteStatus) => [
  { status: one, input: { type: "kafka", scheme: "kafka" }, output: { type: "sqlx", scheme: "postgres" } },
];

function lease(clock: FakeClock, over: { routes?: () => ReturnType<typeof reported>; showErrors?: boolean } = {}) {
  return announceInstance({
    folder,
    clock,
    workspace: "/srv/orders.yml",
    version: "1",
    showErrors: false,
    redact: (text) => text,
    routes: () => reported(status()),
    ...over,
  });
}

describe("the status directory", () => {
  it("is in the runtime directory, or else in the temporary directory", () => {
    expect(instancesFolder({ XDG_RUNTIME_DIR: "/run/user/1", TMPDIR: "/tmp/x" })).toBe(
      "/run/user/1/mq-bridge-app/instances",
    );
    expect(instancesFolder({ TMPDIR: "/tmp/x" })).toBe("/tmp/x/mq-bridge-app/instances");
    expect(instancesFolder({})).toBe(`/tmp/mqb-${process.getuid!()}/instances`);
  });

  it("is accessible only to its owner", () => {
    claimFolder(folder);
    expect(statSync(folder).mode & 0o777).toBe(0o700);
    claimFolder(folder);
    chmodSync(folder, 0o750);
    expect(() => claimFolder(folder)).toThrow(/others/);
  });

  it("must not be a link", () => {
    mkdirSync(join(scratch.path, "elsewhere"));
    mkdirSync(join(scratch.path, "mq-bridge-app"));
    symlinkSync(join(scratch.path, "elsewhere"), folder);
    expect(() => claimFolder(folder)).toThrow(/not a folder/);
  });
});

describe("a record", () => {
  it("is listed while its process renews it, and removed when that ends", async () => {
    const clock = new FakeClock(1_000_000);
    const announced = lease(clock);
    const [record] = listInstances(folder, clock.now());
    expect(record).toMatchObject({ schema_version: 1, kind: "cli", pid: process.pid, workspace_label: "orders" });
    expect(record!.routes[0]).toMatchObject({
      label: "orders",
      input: { endpoint: "kafka" },
      output: { endpoint: "sqlx", scheme: "postgres" },
    });
    const [file] = readdirSync(folder);
    expect(statSync(join(folder, file!)).mode & 0o777).toBe(0o600);
    await clock.advance(10_000);
    expect(listInstances(folder, clock.now())).toHaveLength(1);
    announced.close();
    expect(readdirSync(folder)).toEqual([]);
  });

  it("is removed by a reader after it expires", () => {
    const clock = new FakeClock(1_000_000);
    lease(clock);
    expect(listInstances(folder, clock.now() + 7000)).toHaveLength(1);
    expect(listInstances(folder, clock.now() + 7001)).toEqual([]);
    expect(readdirSync(folder)).toEqual([]);
  });

  it("of another version, invalid files, pipes, links and directories are ignored and kept", () => {
    claimFolder(folder);
    const elsewhere = join(scratch.path, "package.json");
    writeFileSync(elsewhere, "{}");
    writeFileSync(join(folder, "a.json"), JSON.stringify({ schema_version: 2 }));
    writeFileSync(join(folder, "b.json"), "not json");
    writeFileSync(join(folder, "c.json"), JSON.stringify({ schema_version: 1, instance_id: 5 }));
    writeFileSync(join(folder, "d.json"), "x".repeat(300_000));
    execFileSync("mkfifo", [join(folder, "e.json")]);
    symlinkSync(elsewhere, join(folder, "f.json"));
    mkdirSync(join(folder, "g.json"));
    writeFileSync(join(folder, ".notes.tmp"), "");
    const before = readdirSync(folder);
    expect(listInstances(folder, Date.now() + 1_000_000)).toEqual([]);
    expect(readdirSync(folder)).toEqual(before);
  });

  it("is not read from a shared directory or through a link", () => {
    const victim = join(scratch.path, "victim");
    mkdirSync(victim, { mode: 0o700 });
    writeFileSync(join(victim, "package.json"), "{}");
    mkdirSync(join(scratch.path, "mq-bridge-app"), { mode: 0o700 });
    symlinkSync(victim, folder);
    expect(() => listInstances(folder, 0)).toThrow(/not a folder/);
    chmodSync(join(scratch.path, "mq-bridge-app"), 0o777);
    expect(() => listInstances(folder, 0)).toThrow(/others/);
    expect(existsSync(join(victim, "package.json"))).toBe(true);
  });

  it("contains error messages only on request", () => {
    const clock = new FakeClock(1000);
    const failing = () => reported(status({ healthy: false, error: "password hunter2 refused" }));
    const first = lease(clock, { routes: failing });
    expect(readFileSync(join(folder, readdirSync(folder)[0]!), "utf8")).not.toContain("hunter2");
    first.close();
    lease(clock, { routes: failing, showErrors: true });
    expect(listInstances(folder, 1000)[0]!.routes[0]!.summary.error).toContain("refused");
  });

  it("is written again after its directory is restored", async () => {
    const clock = new FakeClock(1_000_000);
    lease(clock);
    scratch.remove();
    await clock.advance(2000);
    expect(existsSync(folder)).toBe(false);
    claimFolder(folder);
    await clock.advance(2000);
    expect(listInstances(folder, clock.now())).toHaveLength(1);
  });

  it("has labels without secrets and control characters", () => {
    expect(safeLabel("a\u001b[31mb\n")).toBe("a[31mb");
    expect([safeLabel("nats://u:p@h"), safeLabel("my-token"), safeLabel("a@b")]).toEqual([
      "redacted",
      "redacted",
      "redacted",
    ]);
    expect([...safeLabel("x".repeat(1000))]).toHaveLength(256);
    expect([safeEndpoint(" Kafka "), safeEndpoint("a/b"), safeEndpoint("")]).toEqual(["kafka", "unknown", "unknown"]);
  });
});

describe("rates", () => {
  it("are computed since the previous record and since the start", () => {
    const snapshots = new Snapshots(false);
    const summary = (received: number, now: number): Summary =>
      snapshots.take(reported(status({}, received)), now)[0]!.summary;
    expect(summary(0, 0).throughput).toBe(0);
    expect(summary(100, 2000)).toMatchObject({ throughput: 50, average_throughput: 50, message_sequence: 100 });
    expect(summary(100, 4000)).toMatchObject({ throughput: 0, average_throughput: 25 });
  });
});
