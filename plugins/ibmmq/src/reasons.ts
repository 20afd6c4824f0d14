import type { MqError } from "./mqi.ts";

export const TOO_LARGE = /MSG_TOO_BIG_FOR_|DATA_LENGTH_ERROR/;
export const INVALID_MESSAGE = /MQRC_(RFH_\w*ERROR|HEADER_ERROR|MD_ERROR|MISSING_REPLY_TO_Q|PROPERTIES_TOO_BIG)/;
export const NO_CAPACITY = /Q_FULL|Q_SPACE_NOT_AVAILABLE|SYNCPOINT_LIMIT_REACHED/;

/** An error in a form that can be passed between processes. */
export interface Failure {
  /** The name of the MQ reason code, or an empty string. */
  readonly reason: string;
  readonly message: string;
}

export function toFailure(error: unknown): Failure {
  const { mqrcstr = "", message } = error as Partial<MqError>;
  return { reason: mqrcstr, message: message ?? String(error) };
}
