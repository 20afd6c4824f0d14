import { testMysqlMirror } from "./mysql-mirror-suite.ts";

testMysqlMirror("mariadb", false);
