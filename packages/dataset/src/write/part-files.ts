import {
  CoveredRanges,
  formatErrors,
  type PartPlan,
  type PartRange,
  parsePartName,
  partName,
  planParts,
} from "@mqb/formats";
import { DEDUPLICATED, errors, failed, freshId, hasTokens, type MessageBatch, type Outcome } from "@mqb/sdk";
import { statusOf } from "../status.ts";
import { writeFile } from "./batch-files.ts";
import { type FileSet, type Group, inParallel, type Output } from "./output.ts";
import { TopicMarkers, withTopicId } from "./topic-markers.ts";

/** The messages of one group while they are written. The indices of a `PartPlan` refer to `batch`. */
interface Upload {
  readonly group: Group;
  readonly batch: MessageBatch;
  readonly outcomes: Outcome[];
  readonly signal: AbortSignal;
}

/**
 * `name_by: source_position`: one file for each run of consecutive source positions, named as in mq-bridge.
 *
 * `covered` holds the ranges that are known to be stored and `uploading` those in flight, so that no position is written
 * twice. `covered` is complete only after `listing` has resolved.
 */
export class PartFiles implements FileSet {
  private readonly output: Output;
  private readonly failsRepeats: boolean;
  private readonly markers: TopicMarkers;
  private readonly covered = new CoveredRanges();
  private readonly uploading = new Map<Promise<unknown>, readonly PartRange[]>();
  /** Cleared by a failed upload, which may have been stored nevertheless. */
  private listing: Promise<void> | undefined;
  private isListingDenied = false;
  private hasSkipped = false;

  /** @param failsRepeats Another message at the same position of a batch fails, instead of being named by its write time. */
  constructor(output: Output, failsRepeats: boolean) {
    this.output = output;
    this.markers = new TopicMarkers(output);
    this.failsRepeats = failsRepeats;
  }

  async write(batch: MessageBatch, outcomes: Outcome[], signal: AbortSignal): Promise<void> {
    for (const group of await this.output.plan(batch, outcomes, signal)) {
      const selected = group.origins.length === batch.length ? batch : batch.select(group.origins);
      await this.writeGroup({ group, batch: selected, outcomes, signal });
    }
  }

  private async writeGroup(upload: Upload): Promise<void> {
    for (;;) {
      const listing = (this.listing ??= this.listParts(upload.signal));
      await listing;
      await this.markers.claim(upload.batch, upload.signal);
      if (listing !== this.listing) continue;
      const plan = planParts(upload.batch, this.covered);
      // A redelivery can overlap an upload that is still in flight, with other batch boundaries.
      const [rival] = [...this.uploading].find(([, ranges]) => overlap(ranges, plan.parts)) ?? [];
      if (rival) {
        await rival;
        continue;
      }
      if (plan.covered.length > 0) this.logSkip();
      settle(upload, plan.covered, DEDUPLICATED);
      settle(upload, plan.withoutPosition, failed(formatErrors.POSITION_MISSING({})));
      const done = inParallel(plan.parts, async (part) => {
        const range = this.isListingDenied ? withTopicId(part, upload.batch.metadata(part.indices[0]!)) : part;
        if (await this.writeFile(upload, partName(range, this.output.extension), part.indices)) this.covered.add(part);
        else this.listing = undefined;
      });
      this.uploading.set(done, plan.parts);
      await done.finally(() => this.uploading.delete(done));
      return await this.writeRepeated(upload, plan.repeated);
    }
  }

  private async writeFile(upload: Upload, name: string, members: Uint32Array): Promise<boolean> {
    const { group, signal } = upload;
    const indices = members.map((member) => group.indices[member]!);
    const failure = await writeFile(this.output, group, name, indices, signal);
    if (failure) settle(upload, members, failure);
    return !failure;
  }

  /** Only an exact copy of another message is omitted. */
  private async writeRepeated(upload: Upload, repeated: PartPlan["repeated"]): Promise<void> {
    const { batch, group, outcomes } = upload;
    const rest: number[] = [];
    for (const [member, first] of repeated) {
      const isCopy = Buffer.compare(batch.payload(first), batch.payload(member)) === 0;
      if (isCopy) settle(upload, [member], outcomes[group.origins[first]!]!);
      else rest.push(member);
    }
    if (rest.length === 0) return;
    if (this.failsRepeats) return settle(upload, rest, failed(formatErrors.POSITION_REPEATED({})));
    const { context, target, extension } = this.output;
    context.log.warn(`${target}: ${rest.length} message(s) have no unique source position and are named by write time`);
    await this.writeFile(upload, `${freshId()}.${extension}`, Uint32Array.from(rest).sort());
  }

  /** Loads the positions that are stored already. Without them, a replay with other batch boundaries writes duplicates. */
  private async listParts(signal: AbortSignal): Promise<void> {
    const { bucket, root, target, context } = this.output;
    await Promise.all(this.uploading.keys());
    if (this.isListingDenied) return;
    try {
      for await (const { key } of bucket.list(root, undefined, signal)) {
        this.markers.addListed(key);
        const range = parsePartName(key.slice(key.lastIndexOf("/") + 1));
        if (range && this.isOwn(key)) this.covered.add(range);
      }
    } catch (cause) {
      if (statusOf(cause) === "ENOENT") return;
      const error = this.output.classify(cause);
      if (error.code !== errors.PERMISSION_DENIED.code && statusOf(cause) !== "EACCES") {
        this.listing = undefined;
        throw error;
      }
      this.isListingDenied = true;
      context.log.warn(`cannot list ${target}, so a replay can write duplicates; grant the permission to list`, {
        error,
      });
    }
  }

  /** Whether this sink could have written a key. Other routes may archive the same source next to it. */
  private isOwn(key: string): boolean {
    const segments = key.split("/").slice(0, -1);
    const { prefix, extension } = this.output;
    const patterns = prefix === "" ? [] : prefix.split("/");
    const matches = (pattern: string, index: number): boolean =>
      hasTokens(pattern)
        ? segments[index]!.startsWith(pattern.slice(0, pattern.indexOf("${"))) &&
          segments[index]!.endsWith(pattern.slice(pattern.lastIndexOf("}") + 1))
        : segments[index] === pattern;
    return key.endsWith(`.${extension}`) && segments.length === patterns.length && patterns.every(matches);
  }

  /** A redelivery is indistinguishable from a rewritten source that reuses positions. */
  private logSkip(): void {
    if (this.hasSkipped) return;
    this.hasSkipped = true;
    const { context, target } = this.output;
    context.log.warn(
      `${target}: records whose positions are already in part files are skipped; if the source was recreated or rewritten, use another folder or name_by: write_time`,
    );
  }
}

function settle({ group, outcomes }: Upload, members: Iterable<number>, outcome: Outcome): void {
  for (const member of members) outcomes[group.origins[member]!] = outcome;
}

function overlap(some: readonly PartRange[], others: readonly PartRange[]): boolean {
  return some.some((a) =>
    others.some((b) => a.start <= b.end && b.start <= a.end && a.partition === b.partition && a.topic === b.topic),
  );
}
