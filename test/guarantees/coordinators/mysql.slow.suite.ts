import { testMysql } from './mysql-family.ts'

testMysql('MySQL')
