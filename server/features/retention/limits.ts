// The range of the retention, which the setting, the API and the commands share.

/** The overview charts the certificates of the last 30 days, so those must stay. */
export const RETENTION_DAYS = { min: 30, max: 36_500 } as const;
export const DAYS_HINT = `a number of days from ${RETENTION_DAYS.min} to ${RETENTION_DAYS.max}`;
