// A hospital leaves by a plan, and its patients follow their charts to the successor.
import t from 'tap'
import { chooseBeforeLeaving } from './departure/choices.ts'
import { testCutOff } from './departure/cut-off.ts'
import { prepareHandover } from './departure/handover.ts'
import { shareBeforeLeaving } from './departure/old-code.ts'
import { joinBeforeLeaving } from './departure/own-portal.ts'
import { startDepartureScene } from './departure/scene.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }

const scene = await startDepartureScene(t)
const testOldCode = await shareBeforeLeaving(scene)
const testChoices = await chooseBeforeLeaving(t, scene)
const ownPortal = await joinBeforeLeaving(scene)
const handover = await prepareHandover(t, scene)

t.test('a member that was cut off learns of its removal from the others', LONG, (t) =>
  testCutOff(t, scene),
)
t.test(
  'a proposal says what will not pass, and who would lose the way in',
  LONG,
  handover.testStatement,
)
t.test(
  'a departure waits for the successor, and cancelling it ends the freeze',
  LONG,
  handover.testCancelled,
)
t.test(
  'the handover outlasts a broken line and a crash, and is unreadable',
  LONG,
  handover.testDeparture,
)
t.test('only the newest code passes, and she is told once', LONG, handover.testArrived)
t.test('she signs in at the successor with her old code, and stops a sharing', LONG, testOldCode)
t.test(
  'her refusal binds the successor, and her consent to the leaver has ended',
  LONG,
  testChoices,
)
t.test(
  "the leaver's portal leads her to the successor, also without her code",
  LONG,
  ownPortal.testLostCode,
)
t.test('she shares the same with the successor in one step', LONG, ownPortal.testOffer)
t.test("the leaver's gateway answers after a restart, without its node", LONG, ownPortal.testAlone)
