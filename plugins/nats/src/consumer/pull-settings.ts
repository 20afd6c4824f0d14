import type { ConsumerInfo } from "../client/jetstream-api.ts";
import type { Reading } from "../wire/received.ts";
import type { Progress } from "./durable.ts";
import type { LastDelivery } from "./last-delivery.ts";
import type { Replier } from "./replying.ts";
import type { RetainedMessages } from "./retained.ts";

export interface PullSettings {
  readonly stream: string;
  readonly subject: string;
  readonly info: ConsumerInfo;
  readonly inbox: string;
  readonly reading: Reading;
  readonly prefetch: number;
  readonly replier: Replier;
  /** Ack subjects of messages that an earlier connection had received and could not give back, and since when. */
  readonly leftOver: Map<string, number>;
  readonly retained: RetainedMessages;
  /** Of a consumer that is only ours. */
  readonly progress?: Progress;
  readonly lastDelivery?: LastDelivery;
}
