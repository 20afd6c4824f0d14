import { type FileHandle, mkdir, open } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { letterFilePath } from "../../config/route-folder.ts";
import { sleep } from "../../contract/abort.ts";
import { backoffDelay } from "../../contract/backoff.ts";
import type { OpenContext } from "../../contract/context.ts";
import type { DeferredAcks } from "../../contract/deferred-acks.ts";
import type { Publisher } from "../../contract/endpoint.ts";
import type { FailingMessage, FailurePolicy, Retries } from "../../contract/failures.ts";
import { coreErrors } from "../../errors/errors.ts";
import { type ErrorKind, MqbError } from "../../errors/mqb-error.ts";
import type { MessageBatch } from "../../message/batch.ts";
import { toEnvelope } from "./letter-format.ts";

const BACKOFF = { initialMs: 100, maxMs: 5000 };
const LINE_FEED = 0x0a;

interface LetterFileSettings extends Pick<OpenContext, "route" | "baseDir" | "clock" | "assertWritable"> {
  readonly policy: () => FailurePolicy;
  /** Makes the route unhealthy while the file cannot be written. */
  readonly retries: Retries;
  /** Aborts when the route is told to stop. */
  readonly stopping: AbortSignal;
  readonly deferredAcks: DeferredAcks | undefined;
}

/**
 * The dead letters of a route without `dead_letter`: a file in its folder, in the `normal` format of `@mqb/file`. Core writes it,
 * so that it needs no plugin. Each write opens the file anew, so it does not exist before the first letter and may be deleted.
 */
export class LetterFile implements Pick<Publisher, "send"> {
  private readonly settings: LetterFileSettings;

  constructor(settings: LetterFileSettings) {
    this.settings = settings;
  }

  /**
   * Waits for a file that cannot be written, because giving the messages back would use up their deliveries. It does not wait
   * in a drain, or if the source keeps nothing, since the messages behind these would then be lost too.
   */
  async send(batch: MessageBatch, signal: AbortSignal): Promise<undefined> {
    const { route, clock, policy, retries, stopping } = this.settings;
    const path = letterFilePath(route);
    const lines = Array.from(batch, (letter) => `${toEnvelope(letter)}\n`).join("");
    let failing: FailingMessage | undefined;

    try {
      for (let attempt = 0; ; attempt++) {
        try {
          await this.append(path, lines);
          return undefined;
        } catch (cause) {
          const { afterNack, losesAtStop, givesUp } = policy();
          const error = coreErrors.LETTER_FILE_FAILED({ path }, { cause });
          if (losesAtStop || givesUp || stopping.aborted || signal.aborted)
            throw new MqbError(error.code, kindFor(afterNack, givesUp), error.message, { cause, hint: error.hint! });

          failing ??= retries.track("output", "a dead letter");
          failing.retrying(error);
          await sleep(clock, backoffDelay(BACKOFF, attempt), signal, stopping);
        }
      }
    } finally {
      failing?.settled();
    }
  }

  /** Resolves when the lines are on disk, or when the route's acks wait for that. */
  async append(relativePath: string, lines: string): Promise<void> {
    const { baseDir, assertWritable, deferredAcks } = this.settings;
    const path = resolve(baseDir, relativePath);
    assertWritable?.(path);
    await mkdir(dirname(path), { recursive: true });

    // Only the owner may read it, because messages can contain sensitive fields.
    const file = await open(path, "a+", 0o600);
    const isNew = await appendLines(file, lines).catch(async (error: unknown) => {
      await file.close();
      throw error;
    });

    const durable = syncAndClose(file).then(() => (isNew ? syncFolders(path) : undefined));
    if (deferredAcks) deferredAcks.until(durable);
    else await durable;
  }
}

/** A message that its source cannot redeliver is lost either way, so its route continues. A drain fails, and others reconnect. */
function kindFor(afterNack: FailurePolicy["afterNack"], isDrain: boolean): ErrorKind {
  if (afterNack === "lost") return "permanent";
  return isDrain ? "config" : "connection";
}

/** Appends in one call, which other replicas cannot interleave, and first ends a line that a crash has torn. Returns whether the file was empty. */
async function appendLines(file: FileHandle, lines: string): Promise<boolean> {
  const { size } = await file.stat();
  const last = Buffer.of(LINE_FEED);
  if (size > 0) await file.read(last, 0, 1, size - 1);

  const bytes = Buffer.from(last[0] === LINE_FEED ? lines : `\n${lines}`);
  const { bytesWritten } = await file.write(bytes);
  if (bytesWritten < bytes.length) throw new Error(`only ${bytesWritten} of ${bytes.length} bytes were written`);
  return size === 0;
}

async function syncAndClose(file: FileHandle): Promise<void> {
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Makes the entries of a new file, its route's folder and `.mqb` durable. Windows and some file systems cannot sync a folder. */
async function syncFolders(path: string): Promise<void> {
  const folders = ["..", "../..", "../../.."].map((up) => resolve(path, up));
  await Promise.allSettled(folders.map(async (folder) => await syncAndClose(await open(folder, "r"))));
}
