// The guides with commands that followed.ts leaves out. commands.test.ts still checks their options.

/** The test file that reads the page and runs its commands. */
export const RUN_ELSEWHERE = {
  'quick-start.md': 'test/docs/quick-start.long.test.ts',
  'staff/enrolment.md': 'test/docs/quick-start.long.test.ts',
  'integrators/integrating.md': 'test/outside/gateway.interop.ts',
  'operators/installation.md': 'test/package/guide.ts',
  'researchers/published-definitions.md': 'test/datasets/atlas/import.test.ts',
  'researchers/vocabularies.md': 'test/datasets/vocabulary/expand.test.ts',
  // Only the rotation of the operator key.
  'operators/keys.md': 'test/custodian/standby.long.test.ts',
  // Only the stolen operator key. test/e2e/family.long.test.ts runs the stolen wallet.
  'operators/runbooks.md': 'test/authority/stolen-operator-key.long.test.ts',
}

/** Why no test runs the page's commands. */
export const NOT_RUN = {
  'add-ons/README.md': 'votes for a feature that `stele up --features` has switched on',
  'add-ons/devices.md': "needs a device's readings, and follows alerts until Ctrl-C",
  'add-ons/genomics.md': "needs a cohort's VCF file and its patients",
  'add-ons/trials.md': 'the patient must agree in the portal',
  'integrators/sdk.md': 'needs the installed package and a network of its own',
  'integrators/signing-in.md': 'needs Keycloak',
  'operators/backup.md': 'needs a site from `stele setup`, mounted media and systemd',
  'operators/deployment.md': 'needs Docker and Kubernetes',
  'operators/high-availability.md': 'needs a gateway with PostgreSQL',
  'operators/lost-records.md': 'needs a network that has lost records',
  'operators/manual-installation.md': 'creates system users and writes to /etc',
  'operators/membership.md': 'adds, removes and replaces members on other hosts',
  'operators/monitoring.md': 'needs a site from `stele setup`, and Prometheus',
  'operators/standby-custodian.md': 'needs a second host',
  'operators/storage.md': 'needs S3 and stopped nodes',
  'operators/tls.md': 'needs a node with a host name and certificates',
  'operators/upgrading.md': 'needs a network of an older release',
  'researchers/datasets.md': "needs three institutions' own tables and an earlier release",
  'staff/family.md': 'waits for delays of up to seven days',
  'staff/first-load.md': "needs a hospital's export and a scratch disk at /srv",
  'staff/people.md': 'needs a clinician with two accounts at one hospital',
}
