import { type ErrorCode, errors, kindOf, type MqbError } from "@mqb/sdk";

const TOPIC_NAME_INVALID = 0x90;
export const DUPLICATE_ID_HINT = "check the broker's log, and that no other client uses the same client_id";

/** MQTT 3.1.1 CONNACK return codes (below 0x80) and MQTT 5 reason codes. */
const REASON_CODES: ReadonlyMap<unknown, readonly [code: ErrorCode, hint?: string]> = new Map([
  [0x01, ["CONNECT_FAILED", "if the broker does not support MQTT 5, set protocol: v3"]],
  [0x02, ["CONNECT_FAILED", "set a client_id that the broker accepts"]],
  [0x04, ["AUTH_FAILED"]],
  [0x05, ["AUTH_FAILED"]],
  [0x84, ["CONNECT_FAILED", "if the broker does not support MQTT 5, set protocol: v3"]],
  [0x85, ["CONNECT_FAILED", "set a client_id that the broker accepts"]],
  [0x86, ["AUTH_FAILED"]],
  [0x87, ["PERMISSION_DENIED", "allow the topic in the broker's access control list"]],
  [0x8e, ["CONNECTION_LOST", "another client connected with the same client_id; give each client its own"]],
  [0x9a, ["UNAVAILABLE", "the broker does not support retained messages; set retain: false"]],
] as const);

/** Classifies an error by its reason code. The result never blames a message. */
export function classify(cause: unknown, target: string): MqbError | undefined {
  const [code, hint] = REASON_CODES.get(reasonCodeOf(cause)) ?? [];
  return code && errors[code]({ target }, { cause, ...(hint && { hint }) });
}

/** Classifies a negative PUBACK or PUBREC, the only response that can blame a message. */
export function classifyPublish(cause: unknown, target: string, topicIsFromMessage: boolean): MqbError {
  const code = reasonCodeOf(cause);
  if (code === 0x95) return errors.MESSAGE_TOO_LARGE({ target }, { cause });
  if (code === 0x97) return errors.THROTTLED({ target }, { cause });
  if (code === 0x99 || (code === TOPIC_NAME_INVALID && topicIsFromMessage))
    return errors.REJECTED({ target }, { cause });
  return classify(cause, target) ?? errors.UNAVAILABLE({ target }, { cause });
}

/** Classifies an HTTP response to the request for a WebSocket. `ws` reports its status only in the message. */
export function upgradeFailure(cause: Error, target: string): MqbError | undefined {
  const status = /^Unexpected server response: (\d+)$/.exec(cause.message)?.[1];
  if (status === undefined) return undefined;
  if (status === "401" || status === "403") return errors.AUTH_FAILED({ target }, { cause });

  const hint = "check the port and the path of the broker's WebSocket, which is usually /mqtt";
  return errors.CONNECT_FAILED({ target }, { cause, hint });
}

/** Whether a server was reached, and one side rejected the other. */
export function isRejection(error: unknown): boolean {
  const code = reasonCodeOf(error);
  return REASON_CODES.has(code) || code === errors.AUTH_FAILED.code || kindOf(error, "connection") === "config";
}

export function reasonCodeOf(error: unknown): unknown {
  return (error as { code?: unknown } | undefined)?.code;
}
