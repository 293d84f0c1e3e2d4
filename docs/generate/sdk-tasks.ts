/** Sorts the SDK's exports into tasks, and says what the everyday ones do. */
export interface Task {
  readonly title: string
  /** Matches the files that define the task's low-level exports. The first task that matches wins. */
  readonly files: RegExp
  readonly everyday?: Readonly<Record<string, string>>
}

export const TASKS: readonly Task[] = [
  {
    title: 'Connect',
    files:
      /^(host|custodian-api)\/|^client\/(account|chain|gateway|actions\/index)|core\/institution/,
    everyday: {
      connectInstitution: 'Acts as an institution of a saved context. Close the result at the end.',
      connectPerson:
        'Acts as a person of a saved context. Returns `client`, `account` and `wallet`.',
      createClient: 'Makes a client from a `transport`, a `chain` and the `account` that signs.',
      fetchChain: "Gets a network's genesis from a node. Pass the chain id as `expected`.",
      http: 'Makes a transport to one node.',
      webSocket: 'Makes a transport that also carries subscriptions.',
      fallback: 'Joins transports, so that another node answers when one is down.',
    },
  },
  {
    title: 'Enrol people and keep their keys',
    files:
      /^(keystore|custodian)\/|^client\/wallet|actions\/(identity|check-account)|portal\/(wallet|merge-wallets|key-rotation|passphrase|box|signed-in|invitations|links|qr|account-history)/,
    everyday: {
      createWallet: "Makes an empty wallet for a person's keys on one `chain`.",
      saveWallet: 'Writes a wallet to an encrypted file.',
      openWallet: 'Reads a wallet from its encrypted file.',
      enrolPatient: "Opens an account for a FHIR Patient, under her wallet's keys.",
      certifyAttribute: "Certifies a clinician's role, specialty or licence, as an institution.",
    },
  },
  {
    title: 'Store records',
    files:
      /^(institution|interop)\/|^client\/(record-input|cipher-spool)|actions\/(register-record|store-entries)|portal\/(imports|feed|writing)/,
    everyday: {
      storeFhir: "Stores a resource, a Bundle or an array of resources in their patients' charts.",
      withdrawRecords: 'Closes records that were stored in error.',
    },
  },
  {
    title: 'Give and revoke consent',
    files:
      /^client\/.*(consent|directives|sharing\/|access-request|apps\/|patient-note|explain-access)|explanations|paper|purposes|^privacy\/tags/,
    everyday: {
      grantConsentEverywhere:
        "Grants a consent at each of a patient's hospitals. Repeat it until `complete` is true.",
      revokeConsentEverywhere:
        'Revokes a consent at each of her hospitals. Repeat it until `complete` is true.',
      listConsents: 'Lists the consents of one patient account, newest first.',
      findStaff: "Finds a clinician's account by name in the institutions' directories.",
    },
  },
  {
    title: 'Read and search',
    files:
      /^client\/(charts|news|search|health-links)\/|actions\/(read-(chart|record)|open-chart|request-|search|list-records|get-chart|find-institutions|.*aggregate)|copies/,
    everyday: {
      listPatients: 'Lists the patients who share with the signing clinician, with their accounts.',
      readChart: 'Reads and decrypts the permitted records of one account. Check `missing`.',
      readMergedChart:
        "Reads a patient's accounts at several hospitals. Check `missing` and `failed`.",
      openChart: "Opens what a chart's summary needs, and loads the rest on request.",
      chartBundle: 'Turns a chart into the bytes of a FHIR Bundle.',
      search: 'Searches the encrypted index for records that the signer may read.',
      watchChart: 'Reports changes to a chart. It needs `webSocket`.',
    },
  },
  {
    title: 'Summarize and display a chart',
    files: /^clinical\/|^client\/(summary|documents)\/|pdf-polyfills/,
    everyday: {
      summarizeChart: "Reconciles a chart's allergies, medicines, problems and results.",
    },
  },
  {
    title: 'See who read a chart',
    files: /^(client|primitives)\/.*(audit|oversight|alerts|notices|list-searches|portal\/mail)/,
    everyday: {
      listAudit: "Lists the entries of a patient's audit trail.",
      verifyAuditEntry: 'Verifies the proof of one entry.',
    },
  },
  {
    title: 'Send transactions and verify proofs',
    files:
      /^node\/|^client\/(verify-|transaction|ledger)|actions\/(send-transaction|watch|get-(head|checkpoint|proof|state-proof))/,
    everyday: {
      sendAndWait:
        'Sends any [contract call](../calls/README.md), and returns its verified receipt.',
      sendTransaction: 'Signs and sends a contract call, without waiting for its result.',
      waitForReceipt: 'Waits until a transaction is final, and returns its verified receipt.',
      verifyReceipt: 'Verifies a saved receipt offline, against the genesis.',
      watchHeaders: 'Follows the headers of new blocks. It needs `webSocket`.',
    },
  },
  {
    title: 'Handle errors and ids',
    files: /^primitives\/(error|bytes)|^client\/(errors|failed-call)/,
    everyday: {
      SteleError: "The class of Stele's errors. Match on its [`code`](../../errors.md).",
      isOutage: 'Says whether a call failed because the network is down.',
      findOutage: 'Asks the nodes whether the network is down, and since when.',
      isRetryable: 'Says whether a failed call may succeed if it is repeated.',
      toHex: 'Writes an id in the form that commands and the FHIR API use.',
      fromHex: 'Reads such an id into the bytes that the SDK takes.',
    },
  },
  { title: 'Act in an emergency', files: /emergency|break-glass|outage(-reads|-lookup|\/find)/ },
  {
    title: 'Act for others and recover wallets',
    files:
      /family|guardians|petitions|recovery|representatives|appointments|wards|key-review|fetch-tag-key|portal\/(approvals|lock|officers-requests)/,
  },
  {
    title: 'Find, merge and erase patients',
    files: /eras|merge|withdrawals|reopen|client\/links\/|find-patient|patient-lookup|finding\//,
  },
  {
    title: 'Manage staff and systems',
    files:
      /staff|director|persons|attributes|read-back|departure|portal\/(newcomers|standing|clients)/,
  },
  {
    title: 'Govern and monitor the network',
    files: /policy|proposals|governance|features|protocol|cluster|network-|upkeep|block-outline/,
  },
  { title: 'Ask anonymously', files: /credentials\/|anonymous/ },
  { title: 'Run studies and trials', files: /^add-ons\/(studies|trials|genomics)\// },
  { title: 'Bill and pay', files: /claims|^add-ons\/coin\// },
  { title: 'Connect devices', files: /^add-ons\/devices\/|measures/ },
  { title: 'Trace drugs', files: /^add-ons\/drugs\// },
  { title: 'Prove a fact from a record', files: /^add-ons\/record-proofs\/|statement-words/ },
]
