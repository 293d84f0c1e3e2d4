/** Tells the causes of an explanation that open records from those that close them. */
import { OPENING_CAUSES, type Cause } from '../../../primitives/calls/explanations.ts'

export const isOpeningCause = (cause: Cause): boolean =>
  OPENING_CAUSES.some((each) => each === cause)
