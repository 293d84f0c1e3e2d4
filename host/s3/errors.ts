// Error codes of the S3 client.

export const S3_ERRORS = {
  S3_SETTINGS_INVALID:
    'The endpoint or an object name cannot be used; the message gives the rule. See docs/operators/storage.md.',
  S3_CREDENTIALS:
    'No usable S3 credentials were found. Name a `credentialsFile`, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.',
  S3_UNAVAILABLE:
    'The object store did not respond, or failed; the details give the reason. Nothing is assumed lost. Check the store, and retry.',
  S3_DENIED:
    'The object store refused the operation that the details name. Check the credentials, their permissions, the region and the clock of this machine.',
  S3_NO_BUCKET: 'The bucket does not exist. Create it, or correct its name.',
  S3_NOT_FOUND: 'The bucket has no object of this name.',
  S3_CONFLICT: 'Another writer created or replaced the object.',
  S3_REFUSED:
    'The response is an error that a retry will not cure, or is not S3. Check the endpoint, the region and the reason in the details.',
} as const
