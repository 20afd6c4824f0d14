import {
  Backoff,
  batchOf,
  type Consumer,
  type Delivery,
  describeError,
  type InputCapabilities,
  isMqbError,
  type Message,
  type MiddlewareContext,
  mapBatch,
  Notifier,
  type OpenContext,
  once,
  orAborted,
  type Publisher,
  wrapConsumer,
  wrapPublisher,
} from "@mqb/sdk";
import { openClient } from "./client.ts";
import { type Config, modeOf } from "./config.ts";
import { type Converted, decoder, encoder } from "./convert.ts";
import { Schemas } from "./schemas.ts";

const EMPTY: Delivery = { batch: batchOf([]), commit: async () => {} };
