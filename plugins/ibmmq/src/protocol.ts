import type { Mqi } from "./mqi.ts";
import { type Failure, toFailure } from "./reasons.ts";
import { Session, type Settings } from "./session.ts";

/** The calls that the helper process serves. `connect` comes first. */
export type Api = Pick<Session, keyof Session> & { connect(settings: Settings): void };

export interface Request {
  readonly method: keyof Api;
  readonly args: readonly unknown[];
}

/** Responses are sent in the order of the requests. */
export interface Response {
  readonly result?: unknown;
  readonly failure?: Failure;
}

/** Returns the function that executes the requests of one endpoint. */
export function createServer(load: () => Mqi): (request: Request) => Response {
  let session: Session | undefined;
  return ({ method, args }) => {
    let mq: Mqi;
    try {
      mq = load();
    } catch (error) {
      const message = `cannot load the ibmmq package: ${toFailure(error).message.split("\n")[0]}`;
      return { failure: { reason: "LOAD_FAILED", message } };
    }
    try {
      if (method !== "connect") return { result: Reflect.apply(session![method], session, args) };
      session = new Session(mq, args[0] as Settings);
      return {};
    } catch (error) {
      return { failure: toFailure(error) };
    }
  };
}
