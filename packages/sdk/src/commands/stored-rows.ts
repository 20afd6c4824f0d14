/**
 * For the steps that acknowledge a message once they have stored it, and deliver later from their store.
 * @module
 */

import type { EndpointStatus, FindService, InputCapabilities, OnError, OutputCapabilities } from "@mqb/core/plugin";

/** Where the stored rows of a step belong, given the source's position. See `MiddlewareCommands.withStore`. */
export interface StoreRequest {
  /** No later run continues where this one ends, so the rows may end with the process. */
  readonly isTemporary: boolean;
  /** The route's folder, if the source's checkpoint is there. Rows in it are then lost only together with the position. */
  readonly folder: string | undefined;
  /** Set for a copy: the name of its position. All copies have one route name, so only this tells them apart. */
  readonly copyId: string | undefined;
  /** Finds a service of another plugin, such as the driver for a URL. */
  readonly service: FindService;
}

/** A valid route, as one of the steps of its source sees it. */
export interface StepRoute {
  readonly isCopy: boolean;
  /** The route ends at the end of its input, or has a schedule. */
  readonly isDrain: boolean;
  /** The route has `dead_letter`. */
  readonly hasDeadLetter: boolean;
  /** The route's `on_error`, if it is set. */
  readonly onError: OnError | undefined;
  /** The senders of the step's messages wait for a reply from the route's target. */
  readonly responds: boolean;
  /** The source's positions reach the step. See `MessageEffects.storesPositions`. */
  readonly hasPositions: boolean;
  /** The source, with the steps before this one. */
  readonly input: InputCapabilities;
  readonly output: OutputCapabilities;
}

/** The state of a step's store, which includes the rows of all replicas. */
export interface StoredRows {
  /** The rows that the target has not received yet. */
  readonly unsent: number;
  /** Unix milliseconds. Every message that reached the source before this time is stored. */
  readonly readUntil: number | undefined;
}

/**
 * Reads what a step has added to the `details` of its source's status: the number `unsent_rows`, and optionally the ISO 8601
 * time `read_until`.
 * @returns `undefined` if no step stores rows, or the route is not connected.
 */
export function storedRowsOf(source: EndpointStatus | undefined): StoredRows | undefined {
  const { unsent_rows: unsent, read_until: readUntil } = source?.details ?? {};
  if (typeof unsent !== "number") return undefined;
  return { unsent, readUntil: typeof readUntil === "string" ? Date.parse(readUntil) : undefined };
}
