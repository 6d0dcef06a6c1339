// The advice for a native module that does not load. Akamu's package contains its dependencies as
// they were installed where it was packed, so their binaries fit only that system and CPU type.

export const REPACK_FIX: string =
  `pack Akamu on a host of this system and CPU type (${process.platform} ${process.arch}), ` +
  'without --omit=optional, and install that package';
