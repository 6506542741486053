/* Runs its arguments without the system calls that only the Linux back end may use.
 *
 * With -DPROGRAM it stands in for that program instead, and as root also leaves nothing of /proc but facts about the host. */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define DENY(call) \
  BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_##call, 0, 1), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS)

#define HIDE_PROC \
  "set -e; cd /proc; [ -e self ] || exit 0; mount --make-rslave /; mount -t tmpfs none /proc; " \
  "for fact in cpuinfo meminfo stat uptime sys/kernel/random/boot_id; do install -D $fact /proc/$fact; done"

static void deny_calls(void) {
  struct sock_filter rules[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      DENY(openat2),
      DENY(pidfd_open),
      DENY(pidfd_send_signal),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
  if (geteuid() != 0 && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)) err(1, "no_new_privs");
  if (prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter)) err(1, "seccomp");
}

int main(int count, char **words) {
  deny_calls();
#ifdef PROGRAM
  if (geteuid() == 0 && (unshare(CLONE_NEWNS) || system("PATH=/usr/bin:/bin; " HIDE_PROC))) errx(1, "cannot hide /proc");
  execv(PROGRAM, words);
#else
  execvp(words[1], words + 1);
#endif
  err(1, "exec");
}
