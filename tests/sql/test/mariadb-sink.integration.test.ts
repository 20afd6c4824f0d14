import { testMysql } from "./mysql-suite.ts";

testMysql("mariadb");
