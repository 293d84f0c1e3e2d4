// Stands in for the reduction that comes with a change to a converter.
import type { Test } from 'tap'
import { TO_0_6_0 } from '../../interop/updates/identity-form.ts'
import type { Resource } from '../../interop/updates/view.ts'

/** Until the test ends, release 0.6.0 counts as having given a message's `type` these elements. */
export function simulateReduction(t: Test, type: string, earlier: Resource): void {
  const real = TO_0_6_0.message[type] ?? (() => ({}))
  TO_0_6_0.message[type] = (resource) => ({ ...real(resource), ...earlier })
  t.teardown(() => {
    TO_0_6_0.message[type] = real
  })
}
