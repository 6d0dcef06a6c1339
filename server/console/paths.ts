// Where the pages for operators are. The cookie of a session goes to no path beside /admin, since other
// programs of the host may be reached at the same name.

export const UI = '/admin/ui';
