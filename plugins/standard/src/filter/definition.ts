import { defineMiddleware, type OpenContext } from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import { type FilterSettings, filterSchema } from "./config.ts";
import { filterConsumer } from "./consumer.ts";
import { MessageFilter } from "./message-filter.ts";
import { filterPublisher } from "./publisher.ts";

export const filter = defineMiddleware({
  description: "Keeps only the messages for which an expression is true",
  schema: filterSchema,
  readOnly: true,
  effects: ({ expression }, context) => ({ selectsBy: context.expressions().reads(expression) }),
  preservesPayload: true,
  unsafeBufferReuse: true,
  input: (inner, settings, context) => filterConsumer(inner, matcher(settings, context), context),
  output: (inner, settings, context) => filterPublisher(inner, matcher(settings, context), context),
  check(settings, context) {
    context.expressions().predicate(settings.expression);
    return [];
  },
});

function matcher(settings: FilterSettings, context: OpenContext): MessageFilter {
  return new MessageFilter(settings, context.expressions(), context.log, context.route, context.draining);
}
