import { createHash, randomUUID } from "node:crypto";
import { realpathSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, extname, join } from "node:path";
import type { Route } from "@mqb/core";
import type { Clock, Logger } from "@mqb/core/plugin";
import type { HostContext } from "../context.ts";
import { claimFolder, instancesFolder } from "./directory.ts";
import { HEARTBEAT_MS, type InstanceRecord, MAX_RECORD_BYTES, SCHEMA_VERSION, safeLabel } from "./record.ts";
import { type ReportedRoute, Snapshots } from "./snapshot.ts";

interface AnnounceOptions {
  readonly folder: string;
  /** The configuration file or working directory that identifies this process. */
  readonly workspace: string;
  readonly version: string;
  readonly clock: Clock;
  /** Whether to write error messages instead of the word `error`. */
  readonly showErrors: boolean;
  readonly routes: () => readonly ReportedRoute[];
  readonly redact: (text: string) => string;
}

interface Announcement {
  /** Writes the record immediately. */
  renew(): void;
  close(): void;
}

/**
 * Writes a status record every two seconds until it is closed.
 * @throws If the directory is unusable.
 */
export function announceInstance(options: AnnounceOptions): Announcement {
  const { folder, clock } = options;
  claimFolder(folder);
  const id = randomUUID();
  const path = join(folder, `${id}.json`);
  const started = clock.now();
  const snapshots = new Snapshots(options.showErrors);
  const publish = (): void => {
    const now = clock.now();
    const record: InstanceRecord = {
      schema_version: SCHEMA_VERSION,
      instance_id: id,
      pid: process.pid,
      kind: "cli",
      application_version: options.version,
      started_at_ms: started,
      last_seen_at_ms: now,
      ...workspaceOf(options.workspace),
      consumers: [],
      publishers: [],
      routes: snapshots.take(options.routes(), now),
    };
    // Strings are redacted before quoting, because an escaped secret may not be recognized.
    write(
      path,
      JSON.stringify(record, (_, value: unknown) => (typeof value === "string" ? options.redact(value) : value)),
    );
  };
  publish();
  let cancel = (): void => {};
  const renew = (): void => {
    try {
      publish();
    } catch {
      // For example, the disk is full. The next heartbeat tries again.
    }
    cancel();
    cancel = clock.timer(HEARTBEAT_MS, renew);
  };
  cancel = clock.timer(HEARTBEAT_MS, renew);
  return {
    renew,
    close() {
      cancel();
      rmSync(path, { force: true });
    },
  };
}

/** Replaces the record atomically. */
function write(path: string, text: string): void {
  if (Buffer.byteLength(text) > MAX_RECORD_BYTES) throw new RangeError("too many routes for a status record");
  const temporary = path.replace(/([^/\\]+)\.json$/, `.$1.${randomUUID()}.tmp`);
  try {
    writeFileSync(temporary, text, { flag: "wx", mode: 0o600 });
    renameSync(temporary, path);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw error;
  }
}

/** The fields that identify a configuration file or working directory in a record. */
export function workspaceOf(path: string): { workspace_id: string; workspace_label: string } {
  let real = path;
  try {
    real = realpathSync(path);
  } catch {
    // A path that does not exist is used as it is.
  }
  const id = createHash("sha256").update(real).digest("hex").slice(0, 32);
  return { workspace_id: id, workspace_label: safeLabel(basename(real, extname(real)) || "workspace") };
}

/** Makes the routes visible to `mqb status`. A failure is only logged. */
export function announceRoutes(
  workspace: string,
  routes: () => readonly Route[],
  { environment, clock, redactor, installation }: HostContext,
  log: Logger,
): Announcement | undefined {
  const folder = instancesFolder(environment);
  if (folder === undefined) {
    log.debug("mqb status will not show this process: LOCALAPPDATA is not set");
    return undefined;
  }
  try {
    return announceInstance({
      folder,
      clock,
      workspace,
      version: installation.version,
      showErrors: environment["MQB_STATUS_SHOW_ERRORS"] === "1",
      redact: (text) => redactor.text(text),
      routes: () =>
        routes().map((route) => ({
          status: route.status(),
          input: route.plan.input,
          output: route.plan.output,
        })),
    });
  } catch (error) {
    log.warn(`mqb status will not show this process: ${(error as Error).message}`);
    return undefined;
  }
}
