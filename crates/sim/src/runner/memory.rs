//! Finds out how much memory the system allows.
//!
//! Linux states several limits in files below `/proc` and `/sys`, and the tightest one counts. The
//! argument `root` lets tests supply their own files.

use std::fs;
use std::path::Path;

/// The memory in bytes that this process can still use. A container, a batch system or `ulimit -v`
/// can limit it.
pub fn available_memory() -> f64 {
    available_memory_in(Path::new("/"))
}

/// The bytes that `ulimit -v` still allows, if it sets a limit.
fn free_address_space_in(root: &Path) -> Option<f64> {
    let read = |path: &str| fs::read_to_string(root.join(path)).unwrap_or_default();
    let limit = number_after("Max address space", &read("proc/self/limits"))?;
    let used_kib = number_after("VmSize:", &read("proc/self/status")).unwrap_or(0.0);
    Some(limit - used_kib * 1024.0)
}

/// Where a version of Linux's control groups states the memory of a group.
struct CgroupFiles {
    folder: &'static str,
    limit: &'static str,
    usage: &'static str,
    /// The line of `memory.stat` with the part of the usage that is only a cache.
    cache_line: &'static str,
}

const CGROUP_V1: CgroupFiles = CgroupFiles {
    folder: "sys/fs/cgroup/memory",
    limit: "memory.limit_in_bytes",
    usage: "memory.usage_in_bytes",
    cache_line: "total_inactive_file",
};

const CGROUP_V2: CgroupFiles = CgroupFiles {
    folder: "sys/fs/cgroup",
    limit: "memory.max",
    usage: "memory.current",
    cache_line: "inactive_file",
};

fn available_memory_in(root: &Path) -> f64 {
    // If the system states no limit at all, assume a small machine.
    const FALLBACK_BYTES: f64 = 4e9;
    let read = |path: &str| fs::read_to_string(root.join(path)).unwrap_or_default();

    let mut available = Vec::new();
    if let Some(kib) = number_after("MemAvailable:", &read("proc/meminfo")) {
        available.push(kib * 1024.0);
    }
    available.extend(free_address_space_in(root));

    // A line is `4:memory:/job/step` in version 1, and `0::/job/step` in version 2.
    for line in read("proc/self/cgroup").lines() {
        let [_, controllers, path] = Vec::from_iter(line.splitn(3, ':'))[..] else { continue };
        let files = if controllers.is_empty() {
            CGROUP_V2
        } else if controllers.split(',').any(|controller| controller == "memory") {
            CGROUP_V1
        } else {
            continue;
        };

        // The limits of all parent groups apply, too.
        for group in Path::new(path.trim_start_matches('/')).ancestors() {
            let read_of_group =
                |name| read(&format!("{}/{}/{name}", files.folder, group.display()));
            if let Ok(limit) = read_of_group(files.limit).trim().parse::<f64>()
                && let Ok(used) = read_of_group(files.usage).trim().parse::<f64>()
            {
                let cache =
                    number_after(files.cache_line, &read_of_group("memory.stat")).unwrap_or(0.0);
                available.push(limit - used + cache);
            }
        }
    }
    available.into_iter().reduce(f64::min).unwrap_or(FALLBACK_BYTES).max(0.0)
}

/// The number after this text at the beginning of a line.
fn number_after(start: &str, text: &str) -> Option<f64> {
    let line = text.lines().find_map(|line| line.strip_prefix(start))?;
    line.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_smallest_limit_counts() {
        let folder = tempfile::tempdir().expect("a folder");
        let root = folder.path();
        let write = |path: &str, text: &str| {
            let path = root.join(path);
            fs::create_dir_all(path.parent().expect("a folder"))
                .expect("the folder can be created");
            fs::write(path, text).expect("the file can be written");
        };
        assert_eq!(available_memory_in(root), 4e9, "nothing is known");
        write("proc/meminfo", "MemTotal: 9000000 kB\nMemAvailable:    8000000 kB\n");
        write(
            "proc/self/limits",
            "Max address space         unlimited            unlimited            bytes\n",
        );
        write("proc/self/status", "VmSize:\t   10000 kB\n");
        assert_eq!(available_memory_in(root), 8_000_000.0 * 1024.0);
        write("proc/self/cgroup", "5:cpu:/\n4:memory:/job/step\n0::/\n");
        write("sys/fs/cgroup/memory/job/step/memory.limit_in_bytes", "9223372036854771712\n");
        write("sys/fs/cgroup/memory/job/step/memory.usage_in_bytes", "1000\n");
        write("sys/fs/cgroup/memory/job/memory.limit_in_bytes", "2000000000\n");
        write("sys/fs/cgroup/memory/job/memory.usage_in_bytes", "500000000\n");
        write("sys/fs/cgroup/memory/job/memory.stat", "total_inactive_file 100000000\n");
        assert_eq!(available_memory_in(root), 1.6e9);
        write("sys/fs/cgroup/memory.max", "1000000000\n");
        write("sys/fs/cgroup/memory.current", "200000000\n");
        assert_eq!(available_memory_in(root), 8e8);
        write(
            "proc/self/limits",
            "Max address space         100000000            unlimited            bytes\n",
        );
        assert_eq!(available_memory_in(root), 1e8 - 10_000.0 * 1024.0);
    }
}
