/**
 * Overrides the user's own settings, whether they come from the environment or from `gcloud config`. Everything that
 * starts gcloud needs these, and so does ssh, which starts it for a tunnel.
 */
export const GCLOUD_ENV = {
  // Without these two, gcloud offers to enable an API that is off, and a check would change the project.
  CLOUDSDK_CORE_DISABLE_PROMPTS: "1",
  CLOUDSDK_CORE_SHOULD_PROMPT_TO_ENABLE_API: "false",
  // These are gcloud's defaults. Other values hide or reformat the results, warnings and errors that we parse.
  CLOUDSDK_CORE_USER_OUTPUT_ENABLED: "true",
  CLOUDSDK_CORE_VERBOSITY: "warning",
  CLOUDSDK_CORE_SHOW_STRUCTURED_LOGS: "never",
  CLOUDSDK_CORE_CONSOLE_LOG_FORMAT: "standard",
  CLOUDSDK_CORE_LOG_HTTP: "false",
};
