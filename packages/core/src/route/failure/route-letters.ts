import { closeEndpoint, type LetterWrites } from "../open/close.ts";
import { standaloneScope, withoutLinks } from "../open/context.ts";
import { openPublisher } from "../open/open.ts";
import type { OpenScope } from "../open/scope.ts";
import { writesLetterRecords } from "../../config/check-dead-letter.ts";
import type { RoutePlan } from "../../config/check-route.ts";
import { letterFilePath } from "../../config/route-folder.ts";
import { failed } from "../../contract/disposition.ts";
import type { Publisher } from "../../contract/endpoint.ts";
import type { DeadLetters, Retries } from "../../contract/failures.ts";
import { silentLogger } from "../../contract/log.ts";
import { Session } from "../../contract/session.ts";
import { coreErrors } from "../../errors/errors.ts";
import { getOrCreate } from "../../util/get-or-create.ts";
import type { AckGate } from "../state/ack-gate.ts";
import { DeadLetterWriter } from "./dead-letters.ts";
import { LetterFile } from "./letter-file.ts";
import { saveUnstarted } from "./unstarted.ts";

/** The path that a route's own letters record, whether they are in its `dead_letter` or in its letter file. */
export const LETTERS_PATH = "dead_letter";

interface Settings {
  readonly plan: RoutePlan;
  readonly attempts: Retries;
  /** Aborts when the route is told to stop. */
  readonly stopping: AbortSignal;
  readonly letterWrites: LetterWrites;
}

/** The dead letters of one connection: the route's `dead_letter`, or else its letter file. */
export class RouteLetters {
  /** Set by `open`, unless the route has neither. */
  writer: DeadLetterWriter | undefined;
  /** The open `dead_letter`. */
  endpoint: Publisher | undefined;
  private readonly settings: Settings;
  private readonly scope: OpenScope;

  constructor(settings: Settings, scope: OpenScope) {
    this.settings = settings;
    this.scope = scope;
  }

  /** What the input and its middlewares write to. */
  get forInput(): DeadLetters | undefined {
    const { letterWrites, plan } = this.settings;
    const writeTracked: DeadLetters["write"] = (...args) => {
      const written = this.writeForInput(...args);
      letterWrites.pending.add(written);
      return written.finally(() => {
        letterWrites.pending.delete(written);
        letterWrites.finished += 1;
      });
    };
    return this.writer && { write: plan.delivery.losesAtStop ? writeTracked : this.writeForInput };
  }

  async open(): Promise<void> {
    const { plan, attempts, stopping } = this.settings;
    const { deadLetter, delivery } = plan;
    const { route, bridge, accounting, routeInput, progressAt, sessions } = this.scope;
    const session = getOrCreate(sessions, LETTERS_PATH, () => new Session());
    const context = { ...bridge, route, path: LETTERS_PATH, session, routeInput, progressAt };
    const deferredAcks = this.deferredAcks();

    if (deadLetter) {
      const own = withoutLinks(this.scope);
      const scope = { ...own, acks: { ...own.acks, deferredAcks }, tables: { receives: "some" } as const };
      this.endpoint = await openPublisher(deadLetter, { ...scope, storesDeadLetters: true });
      this.writer = new DeadLetterWriter(this.endpoint, context, { writesRecords: writesLetterRecords(deadLetter) });
    } else if (delivery.hasLetterFile) {
      const policy = () => accounting.policy;
      const file = new LetterFile({ ...bridge, route, policy, retries: attempts, stopping, deferredAcks });
      this.writer = new DeadLetterWriter(file, context, {
        writesRecords: false,
        notWritten: (_, cause) => cause,
        onSaved: ({ message, error, location }) =>
          accounting.drops?.add(message.id, error, 1, { log: false, saved: true, location }),
        file: { path: letterFilePath(route), hint: `inspect and replay them with mqb dlq list ${route}` },
      });
    }
  }

  async close(): Promise<void> {
    this.writer?.flushLog();
    if (this.endpoint) await closeEndpoint(this.endpoint, "dead-letter endpoint", this.scope);
    if (this.deferredAcks()?.hasFailed) this.writer?.forget();
  }

  /**
   * If the route's acks wait for its target's syncs, the letters share that wait instead of holding up each batch. That needs a
   * source that delivers them again if a sync fails.
   */
  private deferredAcks(): AckGate | undefined {
    return this.settings.plan.delivery.losesAtStop ? undefined : this.scope.acks.deferredAcks;
  }

  /**
   * Opens the dead letters again if the connection has closed. A source can stay subscribed during a reconnect, and has to
   * save its buffer if the route is stopped meanwhile.
   */
  private readonly writeForInput: DeadLetters["write"] = async (step, failures, signal, at) => {
    if (!this.scope.signal.aborted) return await this.write(step, failures, signal, at);

    const reopened = new RouteLetters(this.settings, { ...withoutLinks(this.scope), signal, closing: () => undefined });
    try {
      await reopened.open();
      return await reopened.write(step, failures, signal, at);
    } catch (cause) {
      return failures.map(() => failed(coreErrors.DEAD_LETTER_FAILED({}, { cause })));
    } finally {
      await reopened.close();
    }
  };

  private readonly write: DeadLetters["write"] = (step, failures, signal, at) => {
    // Messages without an attempt come from the source's buffer, and have passed no step.
    if (failures[0]?.attempts !== 0) return this.writer!.write(step, failures, signal, at);

    const { route, bridge, routeInput, routeOutput } = this.scope;
    const own = standaloneScope({ bridge: { ...bridge, log: silentLogger }, route, signal, sessions: new Map() });
    return saveUnstarted(failures, this.writer!, this.settings.plan, { ...own, routeInput, routeOutput });
  };
}
