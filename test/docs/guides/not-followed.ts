// The guides with commands that followed.ts and tours.ts leave out. commands.test.ts still checks
// their options.

/** The test file that reads the page and runs its commands. */
export const RUN_ELSEWHERE = {
  'quick-start.md': 'test/docs/quick-start.long.test.ts',
  'staff/enrolment.md': 'test/docs/quick-start.long.test.ts',
  'integrators/integrating.md': 'test/outside/gateway.interop.ts',
  'integrators/any-language.md': 'test/outside/python-steps.ts',
  'operators/installation.md': 'test/package/guide.ts',
  'researchers/published-definitions.md': 'test/datasets/atlas/import.medium.test.ts',
  'researchers/vocabularies.md': 'test/datasets/vocabulary/expand.test.ts',
  // Only the rotation of the operator key.
  'operators/keys.md': 'test/custodian/standby.long.test.ts',
  // Only the stolen operator key. test/e2e/family.long.test.ts runs the stolen wallet, and
  // test/package/neglect-site.ts the lost passphrases.
  'operators/runbooks.md': 'test/authority/stolen-operator-key.long.test.ts',
}

/** Why no test runs the page's commands. */
export const NOT_RUN = {
  'integrators/signing-in.md': "every command is Keycloak's kcadm.sh, and needs its server",
  'operators/deployment.md': 'needs a Docker daemon and a Kubernetes cluster',
  'operators/high-availability.md': "its one command moves a gateway's data to a PostgreSQL server",
  'operators/manual-installation.md': 'creates system users and units, and writes to /etc and /var',
  'operators/upgrading.md': 'needs a network that still runs an older protocol',
}
