/** The codes of the diagnostics that the `object_store` endpoint reports. */
export const problemCodes = {
  MQB_OBJECT_WRITE_TIME: "`name_by: auto` cannot skip a replay, although the input has positions",
  MQB_OBJECT_ORDER: "`name_by: write_time` with a `concurrency` above 1, which can reorder objects",
  MQB_OBJECT_LATE: "`required_delivery` is set, but an input does not find objects that appear after `late_window_ms`",
};
