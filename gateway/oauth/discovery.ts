/** What applications learn about the authorization server. */
import { backendConfigurationOf } from '../auth/smart.ts'
import type { GatewayContext } from '../core/context.ts'

/** The issuer is the FHIR base, because SMART clients take any `iss` in their address for that. */
export const issuerUrlOf = ({ config }: GatewayContext): string => `${config.fhir!.url}/fhir`

const AUTH_METHODS = ['private_key_jwt', 'client_secret_basic', 'client_secret_post', 'none']

/** Builds the discovery document, which serves both SMART and OpenID Connect. */
export function buildDiscoveryDocument(
  context: GatewayContext,
  isForPatientsOnly: boolean,
): object {
  const backend = backendConfigurationOf(context)
  const base = `${context.config.fhir!.url}/auth`
  return {
    ...backend,
    issuer: issuerUrlOf(context),
    jwks_uri: `${base}/jwks`,
    authorization_endpoint: `${base}/authorize`,
    introspection_endpoint: `${base}/introspect`,
    revocation_endpoint: `${base}/revoke`,
    token_endpoint_auth_methods_supported: AUTH_METHODS,
    grant_types_supported: [
      ...backend.grant_types_supported,
      'authorization_code',
      'refresh_token',
    ],
    response_types_supported: ['code'],
    response_modes_supported: ['query', 'fragment', 'form_post'],
    authorization_response_iss_parameter_supported: true,
    request_uri_parameter_supported: false,
    subject_types_supported: ['pairwise'],
    id_token_signing_alg_values_supported: ['RS256'],
    claims_supported: ['sub', 'fhirUser'],
    scopes_supported: [
      ...backend.scopes_supported,
      'patient/*.rs',
      'user/*.rs',
      ...(isForPatientsOnly ? [] : ['patient/*.cruds', 'user/*.cruds']),
      'openid',
      'fhirUser',
      ...(isForPatientsOnly ? [] : ['launch']),
      'launch/patient',
      'offline_access',
      'online_access',
    ],
    capabilities: [
      ...backend.capabilities,
      ...(isForPatientsOnly ? [] : ['launch-ehr', 'context-ehr-patient']),
      'launch-standalone',
      'authorize-post',
      'client-public',
      'client-confidential-symmetric',
      'sso-openid-connect',
      'context-banner',
      'context-standalone-patient',
      'permission-offline',
      'permission-online',
      'permission-patient',
      'permission-user',
    ],
  }
}
