/* A library for LD_PRELOAD that makes one file operation of a program fail, or kills the program there.
 *
 * FAULT_AT      the number of the operation, from 1
 * FAULT_HOW     fail: this operation fails with ENOSPC
 *               full: this and all later operations fail with ENOSPC
 *               torn: half of the data is written, then the disk is full
 *               kill: SIGKILL before the operation
 *               torn-kill: SIGKILL after half of the data is written
 * FAULT_MARK    a file that is created when the fault occurs
 *
 * Only files in the current folder count. Deleting a file and fsync of a folder never fail. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <sys/uio.h>
#include <unistd.h>

#define REAL(name) ((typeof(&name))dlsym(RTLD_NEXT, #name))

static atomic_long operations;

enum outcome { SUCCEEDS, FAILS, FAILS_AFTER_HALF };

static bool is_in_current_folder(const char *path) {
    char here[4096];
    if (path[0] != '/') return true;
    if (!getcwd(here, sizeof here)) return false;
    size_t length = strlen(here);
    return strncmp(path, here, length) == 0 && (path[length] == '/' || path[length] == 0);
}

static bool is_counted(int fd) {
    char link[64] = "/proc/self/fd/", path[4096];
    char digits[16];
    int count = 0;
    unsigned rest = (unsigned)fd;
    if (fd <= 2) return false;
    do digits[count++] = (char)('0' + rest % 10); while (rest /= 10);
    char *to = link + strlen(link);
    while (count) *to++ = digits[--count];
    ssize_t length = readlink(link, path, sizeof path - 1);
    if (length <= 0 || path[0] != '/') return false;
    path[length] = 0;
    return is_in_current_folder(path);
}

static bool is_folder(int fd) {
    struct stat about;
    return fstat(fd, &about) == 0 && S_ISDIR(about.st_mode);
}

/* Counts an operation, and decides what becomes of it. */
static enum outcome count_operation() {
    const char *at = getenv("FAULT_AT"), *how = getenv("FAULT_HOW"), *mark = getenv("FAULT_MARK");
    if (!at || !how) return SUCCEEDS;
    long number = ++operations, fault_at = atol(at);
    if (number != fault_at && !(number > fault_at && strcmp(how, "full") == 0)) return SUCCEEDS;
    if (mark) {
        int fd = REAL(open64)(mark, O_CREAT | O_WRONLY, 0644);
        if (fd >= 0) close(fd);
    }
    if (strcmp(how, "kill") == 0) kill(getpid(), SIGKILL);
    errno = ENOSPC;
    return strncmp(how, "torn", 4) == 0 ? FAILS_AFTER_HALF : FAILS;
}

static bool ends_by_kill() {
    const char *how = getenv("FAULT_HOW");
    return how && strcmp(how, "torn-kill") == 0;
}

/* For operations that cannot be done by half. */
static bool fails() {
    bool fault = count_operation() != SUCCEEDS;
    if (fault && ends_by_kill()) kill(getpid(), SIGKILL);
    return fault;
}

static ssize_t write_half(int fd, const void *bytes, size_t count) {
    /* As on a real disk, the next call fails. */
    ssize_t written = REAL(write)(fd, bytes, count / 2);
    if (ends_by_kill()) kill(getpid(), SIGKILL);
    operations--;
    setenv("FAULT_HOW", "full", 1);
    return written;
}

ssize_t write(int fd, const void *bytes, size_t count) {
    if (is_counted(fd)) {
        enum outcome outcome = count_operation();
        if (outcome == FAILS_AFTER_HALF && count > 1) return write_half(fd, bytes, count);
        if (outcome != SUCCEEDS) return -1;
    }
    return REAL(write)(fd, bytes, count);
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t at) {
    return is_counted(fd) && fails() ? -1 : REAL(pwrite64)(fd, bytes, count, at);
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
    return is_counted(fd) && fails() ? -1 : REAL(writev)(fd, parts, count);
}

static bool changes(int flags) { return (flags & O_ACCMODE) != O_RDONLY || (flags & (O_CREAT | O_TRUNC)); }

#define MODE(flags, mode)                                                                                            \
    mode_t mode = 0;                                                                                                 \
    if (flags & (O_CREAT | O_TMPFILE)) {                                                                             \
        va_list rest;                                                                                                \
        va_start(rest, flags);                                                                                       \
        mode = va_arg(rest, mode_t);                                                                                 \
        va_end(rest);                                                                                                \
    }

int open64(const char *path, int flags, ...) {
    MODE(flags, mode)
    return changes(flags) && is_in_current_folder(path) && fails() ? -1 : REAL(open64)(path, flags, mode);
}

int openat64(int folder, const char *path, int flags, ...) {
    MODE(flags, mode)
    return changes(flags) && is_in_current_folder(path) && fails() ? -1 : REAL(openat64)(folder, path, flags, mode);
}

int mkdir(const char *path, mode_t mode) { return is_in_current_folder(path) && fails() ? -1 : REAL(mkdir)(path, mode); }

int rename(const char *from, const char *to) { return is_in_current_folder(to) && fails() ? -1 : REAL(rename)(from, to); }

int link(const char *from, const char *to) { return is_in_current_folder(to) && fails() ? -1 : REAL(link)(from, to); }

int fsync(int fd) { return is_counted(fd) && !is_folder(fd) && fails() ? -1 : REAL(fsync)(fd); }

int fdatasync(int fd) { return is_counted(fd) && fails() ? -1 : REAL(fdatasync)(fd); }

int ftruncate64(int fd, off64_t length) {
    return is_counted(fd) && fails() ? -1 : REAL(ftruncate64)(fd, length);
}
