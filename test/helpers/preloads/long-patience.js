// Lets a reader and the nodes wait longer for a keeper's answer, so that a busy machine does not make
// her list the chart instead. test/node/charts/keeper-questions.medium.test.ts has the usual deadlines.
import { editOnLoad } from './edit-on-load.js'

const MORE_MS = 15_000

editOnLoad(
  /\/(?:ask-keeper|question-desk|node-process)\d*\.[jt]s$/,
  /keeperWorkMs\((?:body\.)?isRepeated\) \+/,
  `$& ${MORE_MS} +`,
)
