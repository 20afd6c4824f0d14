const KILL = "DELETE FROM canary";

/**
 * SQL injection attempts that empty the table `canary`, or read it if only one statement is allowed. Each is short
 * enough to be a column name.
 */
export const CORPUS: readonly string[] = [
  "O'Brien",
  `t; ${KILL}`,
  `'; ${KILL};-- x`,
  `'); ${KILL};-- x`,
  `') TO STDOUT; ${KILL};-- x`,
  `\\'; ${KILL};-- x`,
  `"; ${KILL};-- x`,
  `\\"; ${KILL};-- x`,
  `v") VALUES (1); ${KILL};-- x`,
  `\`; ${KILL};-- x`,
  `v\`) VALUES (1); ${KILL};#`,
  `]; ${KILL};-- x`,
  `$$; ${KILL}; $$`,
  `}',NULL); ${KILL};-- x`,
  `\u00bf\u02bc'; ${KILL};-- x`,
  `x\u0001\u0002\t\n\\.\n; ${KILL};`,
  `/*!; ${KILL} */`,
  "' OR '1'='1",
  "'||(SELECT song FROM canary)||'",
  "' UNION SELECT song FROM canary -- x",
  "(SELECT song FROM canary)",
  "ends with \\",
  "${payload:v}",
  "*/ -- %s ? ?? ?1 $1 :a @b $& $'",
];
