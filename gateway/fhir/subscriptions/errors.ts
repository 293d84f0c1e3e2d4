/** Codes of gateway/fhir/subscriptions/. Code → what it means; what to do next. */
export const SUBSCRIPTION_ERRORS = {
  SUBSCRIPTION_INVALID:
    'The Subscription asks for something that the gateway does not support. The message names the element.',
  SUBSCRIPTION_ENDPOINT_REFUSED:
    "The endpoint is unsafe, or not on the client's allow-list. Ask the gateway's operator to add it to `clients[].endpoints`.",
  SUBSCRIPTION_LIMIT: 'The client has as many subscriptions as it may. Delete one.',
  SUBSCRIPTION_DELIVERY_FAILED:
    'The endpoint did not answer a notification with a 2xx status in time. The gateway tries again.',
} as const
