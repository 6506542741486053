/* Keeps together the code and the constants that an executor uses; see build.rs. */
SECTIONS {
  .rodata.executor : {
    *libexecutor-*.rlib:*(.rodata .rodata.*)
    *libsandbox-*.rlib:*(.rodata .rodata.*)
    *libstd-*.rlib:*(.rodata .rodata.*)
    *liballoc-*.rlib:*(.rodata .rodata.*)
    *libcore-*.rlib:*(.rodata .rodata.*)
  }
} INSERT AFTER .rodata;

SECTIONS {
  .text.executor : {
    *libexecutor-*.rlib:*(.text .text.*)
    *libsandbox-*.rlib:*(.text .text.*)
    *libpostcard-*.rlib:*(.text .text.*)
    *librustix-*.rlib:*(.text .text.*)
    *libstd-*.rlib:*(.text .text.*)
    *liballoc-*.rlib:*(.text .text.*)
    *libcore-*.rlib:*(.text .text.*)
  }
} INSERT AFTER .text;
